/**
 * Converts a Nexus or Artifactory repository name, which may contain capitals and dots, to an
 * Aether name. Old URLs are resolved with the same conversion.
 */
export function repositoryNameFor(oldName: string): string {
  return oldName.toLowerCase().replaceAll('.', '-')
}
