export const PORT_MAX = 65_535

/** First file descriptor of the sockets that the runner passes to a process. */
export const FIRST_SOCKET_FD = 3

/** Variable with the file descriptor of the socket for other nodes, if the runner passes one. */
export const PEER_FD_VARIABLE = 'LISTEN_PEER_FD'
