import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { stringify } from 'smol-toml'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { readBlueprintTable } from '../../../platform/blueprint/index.ts'
import {
  type Debugging,
  type DebugPort,
  debuggable,
  debugPorts,
  type SliceTable,
} from './dev-debug.ts'
import type { JavaProject } from './java-project.ts'
import type { Project, SliceProject } from './project.ts'

/** A slice whose source is here. */
export type SourceProject = SliceProject | JavaProject

/**
 * The blueprint of `slice dev`: the slices in these folders, and what a blueprint beside them
 * names.
 */
export type DevBlueprint = {
  readonly name: string
  /** The file that says so; undefined when there is none. */
  readonly file: string | undefined
  readonly projects: readonly SourceProject[]
  readonly text: string
  /** The ports that `--debug` asks for. */
  readonly debugPorts: readonly DebugPort[]
}

/** Where the jars under development are stored. */
export const DEV_GROUP = 'dev'
export const DEV_VERSION = '1-SNAPSHOT'

/** A developer wants the new code at once, and sees a crash in the log. */
const AT_ONCE = { min_healthy_time: 0 }

type Table = {
  readonly blueprint?: { readonly name?: string }
  readonly slices?: Readonly<Record<string, unknown>>
}

/**
 * The blueprint for the slices in `folder`: the file in it, or beside it, that names one of them,
 * with all slices whose source is there too; else one that routes `/<name>/` to each.
 */
export function devBlueprint(
  folder: string,
  own: readonly SourceProject[],
  neighbours: readonly SourceProject[],
  debugging?: Debugging,
): DevBlueprint {
  for (const file of tomlFilesNear(folder)) {
    const read = readBlueprintTable(readFileSync(file))
    const table: Table = read.ok ? read.value.table : {}
    const named = (project: Project) =>
      Object.entries(table.slices ?? {}).some((entry) => runs(entry, project))
    if (table.blueprint === undefined || !own.some(named)) continue
    const known = [...own, ...neighbours.filter((it) => own.every(isOther(it)))]
    return { ...adapted(table, known.filter(named), debugging), file }
  }
  const [first] = own
  const name = devName(own.length === 1 && first !== undefined ? first.artifactId : 'slices')
  const ports = debugging === undefined ? [] : debugPorts(own, debugging)
  const slices = own.map((project) => [devArtifact(project), settingsOf(project, {}, ports)])
  const text = stringify({
    blueprint: { name, requires: ['http-routing'], ...AT_ONCE },
    slices: Object.fromEntries(slices),
    routing: Object.fromEntries(own.map(({ artifactId }) => [`/${artifactId}/*`, artifactId])),
  })
  return { name, file: undefined, projects: own, text, debugPorts: ports }
}

/** Why a file that names one of the slices is no TOML. `devBlueprint` would pass over it. */
export function unreadableBlueprint(
  folder: string,
  own: readonly SourceProject[],
): Failure | undefined {
  for (const file of tomlFilesNear(folder)) {
    const bytes = readFileSync(file)
    const read = readBlueprintTable(bytes)
    const text = decodeUserText(bytes)
    if (read.ok || !own.some((it) => text.includes(`${it.groupId}:${it.artifactId}:`))) continue
    return refused(`${relative('', file)}, line ${read.error.line}: ${read.error.detail}`)
  }
  return undefined
}

/** The folders in which a blueprint is looked for. */
export function blueprintFolders(folder: string): readonly string[] {
  return [...new Set([folder, dirname(folder)])]
}

function tomlFilesNear(folder: string): readonly string[] {
  return blueprintFolders(folder).flatMap((place) =>
    readdirSync(place)
      .filter((name) => name.endsWith('.toml') && !name.startsWith('.'))
      .map((name) => join(place, name)),
  )
}

/**
 * The URLs shown to a developer. A slice without a blueprint has a route below its name, for its
 * `fetch` handler; one that registers routes rarely has such a handler, and would answer 404 there.
 */
export function usefulUrls(
  urls: readonly string[],
  { file, projects }: Pick<DevBlueprint, 'file' | 'projects'>,
): readonly string[] {
  const [only, ...others] = projects
  if (file !== undefined || only === undefined || others.length > 0) return urls
  const registered = urls.filter((url) => !url.endsWith(`/${only.artifactId}/`))
  return registered.length > 0 ? registered : urls
}

/** Tells whether an entry of `[slices]` runs the project's artifact. */
function runs([key, settings]: [string, unknown], { groupId, artifactId }: Project): boolean {
  const { artifact = key } = Object(settings) as SliceTable
  return `${artifact}`.startsWith(`${groupId}:${artifactId}:`)
}

function isOther({ folder }: Project) {
  return (other: Project) => other.folder !== folder
}

/** With one instance of each slice, and the sources in the place of their releases. */
function adapted(
  table: Table,
  projects: readonly SourceProject[],
  debugging: Debugging | undefined,
): Omit<DevBlueprint, 'file'> {
  const ports = debugging === undefined ? [] : debugPorts(projects, debugging)
  const name = devName(table.blueprint?.name ?? '')
  const entries = Object.entries(table.slices ?? {})
  const slices = entries.map((entry) => {
    const [key, given] = entry
    const project = projects.find((it) => runs(entry, it))
    const settings = typeof given === 'object' && given !== null ? given : {}
    if (project === undefined) return [key, { ...settings, instances: 1 }]
    // A project has one debug port, which goes to the first slice that runs it.
    const isFirst = entries.find((it) => runs(it, project)) === entry
    const dev = settingsOf(project, { ...settings }, isFirst ? ports : [])
    const artifact = devArtifact(project)
    return 'artifact' in settings ? [key, { ...dev, artifact }] : [artifact, dev]
  })
  const blueprint = { ...table.blueprint, name, ...AT_ONCE }
  const text = stringify({ ...table, blueprint, slices: Object.fromEntries(slices) })
  return { name, projects, text, debugPorts: ports }
}

function settingsOf(project: Project, given: SliceTable, ports: readonly DebugPort[]): object {
  // So that errors name lines of the source.
  const env = { NODE_OPTIONS: '--enable-source-maps', ...given.env }
  // The jars of a build are stored under names of their own, which only the stored POM has.
  const thin = 'tool' in project ? { classpath: 'pom' } : {}
  const debug = ports.find(({ slice }) => slice === project.artifactId)
  return debuggable({ ...given, ...thin, instances: 1, env }, debug)
}

function devArtifact({ artifactId }: Project): string {
  return `${DEV_GROUP}:${artifactId}:${DEV_VERSION}`
}

/** Differs from the blueprint's usual name, so that a node that also runs that one keeps it. */
function devName(name: string): string {
  return `${name.slice(0, 36)}-dev`
}
