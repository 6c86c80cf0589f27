/** Names, and rules for names, that several layers share. */

/** Pattern for the name of a repository, a token or a webhook. */
export const RESOURCE_NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/

export const NODE_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/

/**
 * The repository that stores infrastructure services as ordinary artifacts. Search does not index
 * it, and no build resolves artifacts from it.
 */
export const INFRA_REPOSITORY = 'infra'
