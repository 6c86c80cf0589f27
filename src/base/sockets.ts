export const PORT_MAX = 65_535

/** First file descriptor of the sockets that the runner passes to a process. */
export const FIRST_SOCKET_FD = 3
