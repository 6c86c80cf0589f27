/** What both clients say about build settings that have no mirror of Maven Central. */
export const NO_CENTRAL =
  'This server has no proxy named central that you can read. Builds may therefore download public libraries directly from other servers. Aether cannot block those downloads.'
