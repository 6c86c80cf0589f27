/** Parts of POMs. A library is `group:artifact`, with the version 1 unless it has another. */
function gav(library: string): string {
  const [groupId, artifactId, version = '1'] = library.split(':')
  return `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>`
}

export const parent = (library) => `<parent>${gav(library)}</parent>`

/** Each is a library, or a library with further elements. */
export function dependsOn(...libraries): string {
  const elements = libraries.map((each) => {
    const [library, more = ''] = [each].flat()
    return `<dependency>${gav(library)}${more}</dependency>`
  })
  return `<dependencies>${elements.join('')}</dependencies>`
}

export const manages = (...libraries) =>
  `<dependencyManagement>${dependsOn(...libraries)}</dependencyManagement>`

export const imports = (library) => manages([library, '<type>pom</type><scope>import</scope>'])

export const excluding = (library) =>
  `<exclusions><exclusion>${gav(library)}</exclusion></exclusions>`

export const movedTo = (library) =>
  `<distributionManagement><relocation>${gav(library)}</relocation></distributionManagement>`
