/** The address of a node with default settings, and the client's default server. */
export const DEFAULT_SERVER = 'http://127.0.0.1:8080'
