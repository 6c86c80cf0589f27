/** The only service that a node knows by name. All other services are loaded from it. */
export const REPOSITORY_SERVICE = 'artifact-repo'
