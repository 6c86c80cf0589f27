/**
 * The name here of a repository of Nexus or Artifactory, which allow capitals and dots. Old URLs
 * find the repository by it.
 */
export function repositoryNameFor(oldName: string): string {
  return oldName.toLowerCase().replaceAll('.', '-')
}
