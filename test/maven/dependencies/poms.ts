/**
 * POMs in a short form. A dependency is `group:artifact[:version]`, then its other elements:
 * `g:a:1 scope=test -g:b` has the scope `test` and excludes `g:b`.
 */
export type Project = {
  parent?: string
  packaging?: string
  properties?: Record<string, string>
  imports?: string[]
  managed?: string[]
  dependencies?: string[]
  /** Further elements. */
  xml?: string
}

export function pomOf(coordinates: string, project: Project = {}): string {
  const { parent, packaging = 'jar', xml = '' } = project
  return `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
    ${parent ? `<parent>${coordinatesOf(parent)}<relativePath/></parent>` : ''}
    ${coordinatesOf(coordinates)}<packaging>${packaging}</packaging>
    ${sectionsOf(project)}${xml}
  </project>`
}

/** The `<profiles>` of a POM, each with the content of its `<activation>`. */
export function profilesOf(...profiles: [activation: string, Project][]): string {
  const each = profiles.map(
    ([activation, project], at) =>
      `<profile><id>p${at}</id><activation>${activation}</activation>${sectionsOf(project)}</profile>`,
  )
  return `<profiles>${each.join('')}</profiles>`
}

export function relocationTo(coordinates: string): string {
  return `<distributionManagement><relocation>${coordinatesOf(coordinates)}</relocation></distributionManagement>`
}

function sectionsOf({ properties = {}, imports = [], managed = [], dependencies = [] }: Project) {
  const boms = imports.map((bom) => `${bom} type=pom scope=import`)
  return `<properties>${elementsOf(Object.entries(properties))}</properties>
    <dependencyManagement>${dependenciesOf([...boms, ...managed])}</dependencyManagement>
    ${dependenciesOf(dependencies)}`
}

function dependenciesOf(dependencies: string[]): string {
  const each = dependencies.map((text) => {
    const [coordinates, ...rest] = text.split(' ')
    const others = rest.filter((part) => !part.startsWith('-')).map((part) => part.split('='))
    const exclusions = rest
      .filter((part) => part.startsWith('-'))
      .map((part) => `<exclusion>${coordinatesOf(part.slice(1))}</exclusion>`)
    return `<dependency>${coordinatesOf(coordinates)}${elementsOf(others)}<exclusions>${exclusions.join('')}</exclusions></dependency>`
  })
  return `<dependencies>${each.join('\n')}</dependencies>`
}

function coordinatesOf(text: string): string {
  const [groupId, artifactId, version] = text.split(':')
  return elementsOf(Object.entries({ groupId, artifactId, version }).filter(([, part]) => part))
}

function elementsOf(entries: string[][]): string {
  return entries.map(([name, text]) => `<${name}>${text}</${name}>`).join('')
}

/** A repository with these POMs, by their coordinates. A text is the whole POM. */
export function sourceOf(projects: Record<string, Project | string>) {
  return {
    async pom({ groupId, artifactId, version }) {
      const name = `${groupId}:${artifactId}:${version}`
      const project = projects[name]
      return project && Buffer.from(typeof project === 'string' ? project : pomOf(name, project))
    },
    async versions(groupId: string, artifactId: string) {
      const own = Object.keys(projects).filter((it) => it.startsWith(`${groupId}:${artifactId}:`))
      return own.map((name) => name.split(':')[2])
    },
  }
}
