/**
 * Warning about build settings without a Maven Central mirror, shared by the CLI and the console.
 */
export const NO_CENTRAL =
  'This server has no proxy named central that you can read. Builds that use this server as their mirror therefore get no new public libraries. Other builds download them directly, so Aether cannot block them.'
