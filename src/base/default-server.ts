/** The address of a node without settings, and the client's default. */
export const DEFAULT_SERVER = 'http://127.0.0.1:8080'
