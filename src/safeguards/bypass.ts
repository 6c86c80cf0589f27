/**
 * Warning about build settings without a Maven Central mirror, shared by the CLI and the console.
 */
export const NO_CENTRAL =
  'This server has no proxy named central that you can read. Builds may therefore download public libraries directly from other servers. Aether cannot block those downloads.'
