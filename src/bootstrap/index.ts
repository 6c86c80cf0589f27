/** The one service that a node knows by name: all others are loaded from it. */
export const REPOSITORY_SERVICE = 'artifact-repo'
