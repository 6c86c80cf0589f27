import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { stringify } from 'smol-toml'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { NAME_LENGTH_MAX, readBlueprintTable } from '../../../platform/blueprint/index.ts'
import {
  type Debugging,
  type DebugPort,
  debugPorts,
  type SliceTable,
  withDebugging,
} from './dev-debug.ts'
import type { JavaProject } from './java-project.ts'
import type { Project, SliceProject } from './project.ts'

/** A slice that is built from local source. */
export type SourceProject = SliceProject | JavaProject

/**
 * The blueprint that `slice dev` applies: the local slices, plus anything else that a nearby
 * blueprint file declares.
 */
export type DevBlueprint = {
  readonly name: string
  /** Path of the blueprint file. Undefined if the blueprint was generated. */
  readonly file: string | undefined
  readonly projects: readonly SourceProject[]
  readonly text: string
  /** The ports opened for `--debug`. */
  readonly debugPorts: readonly DebugPort[]
}

/** The groupId under which development jars are stored. */
export const DEV_GROUP = 'dev'
export const DEV_VERSION = '1-SNAPSHOT'

/**
 * The setting that skips the health wait. A developer wants the new code immediately, and sees
 * crashes in the log.
 */
const NO_HEALTH_WAIT = { min_healthy_time: 0 }

type BlueprintTable = {
  readonly blueprint?: { readonly name?: string }
  readonly slices?: Readonly<Record<string, unknown>>
}

/**
 * Returns the blueprint for the slices in `folder`. Uses the first blueprint file in `folder` or
 * its parent that references one of them, and also builds the neighbouring slices that the file
 * references. Without such a file, generates a blueprint that routes `/<name>/` to each slice.
 */
export function devBlueprint(
  folder: string,
  localProjects: readonly SourceProject[],
  neighbours: readonly SourceProject[],
  debugging?: Debugging,
): DevBlueprint {
  for (const file of findTomlFiles(folder)) {
    const read = readBlueprintTable(readFileSync(file))
    const table: BlueprintTable = read.ok ? read.value.table : {}
    const isReferenced = (project: Project) =>
      Object.entries(table.slices ?? {}).some((entry) => runsProject(entry, project))
    if (table.blueprint === undefined || !localProjects.some(isReferenced)) continue
    const localFolders = new Set(localProjects.map((project) => project.folder))
    const otherProjects = neighbours.filter((project) => !localFolders.has(project.folder))
    const projects = [...localProjects, ...otherProjects].filter(isReferenced)
    return { ...adaptForDevelopment(table, projects, debugging), file }
  }
  return generateBlueprint(localProjects, debugging)
}

function generateBlueprint(
  projects: readonly SourceProject[],
  debugging: Debugging | undefined,
): DevBlueprint {
  const onlyProject = projects.length === 1 ? projects[0] : undefined
  const name = devName(onlyProject?.artifactId ?? 'slices')
  const ports = debugging === undefined ? [] : debugPorts(projects, debugging)
  const slices = projects.map((project) => [devArtifact(project), devSettings(project, {}, ports)])
  const text = stringify({
    blueprint: { name, requires: ['http-routing'], ...NO_HEALTH_WAIT },
    slices: Object.fromEntries(slices),
    routing: Object.fromEntries(projects.map(({ artifactId }) => [`/${artifactId}/*`, artifactId])),
  })
  return { name, file: undefined, projects, text, debugPorts: ports }
}

/**
 * Returns the parse error of a file that mentions one of the slices but is not valid TOML.
 * `devBlueprint` would silently skip such a file.
 */
export function findBlueprintSyntaxError(
  folder: string,
  localProjects: readonly SourceProject[],
): Failure | undefined {
  for (const file of findTomlFiles(folder)) {
    const bytes = readFileSync(file)
    const read = readBlueprintTable(bytes)
    const text = decodeUserText(bytes)
    if (read.ok) continue
    const mentionsSlice = localProjects.some(({ groupId, artifactId }) =>
      text.includes(`${groupId}:${artifactId}:`),
    )
    if (!mentionsSlice) continue
    return refused(`${relative('', file)}, line ${read.error.line}: ${read.error.detail}`)
  }
  return undefined
}

/** Returns the folders to search for a blueprint file. */
export function blueprintFolders(folder: string): readonly string[] {
  return [...new Set([folder, dirname(folder)])]
}

function findTomlFiles(folder: string): readonly string[] {
  return blueprintFolders(folder).flatMap((directory) =>
    readdirSync(directory)
      .filter((name) => name.endsWith('.toml') && !name.startsWith('.'))
      .map((name) => join(directory, name)),
  )
}

/**
 * Returns the URLs to show to the developer. A generated blueprint routes `/<name>/` to each
 * slice's `fetch` handler. If there is only one slice and it registers its own routes, that URL is
 * omitted, because such a slice rarely has a `fetch` handler and would return 404.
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

/** Reports whether a `[slices]` entry runs the project's artifact. */
function runsProject(
  [key, settings]: [string, unknown],
  { groupId, artifactId }: Project,
): boolean {
  const { artifact = key } = asSliceTable(settings)
  return `${artifact}`.startsWith(`${groupId}:${artifactId}:`)
}

/** Returns a `[slices]` value as a table. Other values count as an empty table. */
function asSliceTable(value: unknown): SliceTable {
  return typeof value === 'object' && value !== null ? (value as SliceTable) : {}
}

/**
 * Adapts a blueprint for development: one instance per slice, and local builds instead of releases.
 */
function adaptForDevelopment(
  table: BlueprintTable,
  projects: readonly SourceProject[],
  debugging: Debugging | undefined,
): Omit<DevBlueprint, 'file'> {
  const ports = debugging === undefined ? [] : debugPorts(projects, debugging)
  const name = devName(table.blueprint?.name ?? '')
  const entries = Object.entries(table.slices ?? {})
  const slices = entries.map((entry) => {
    const [key, value] = entry
    const project = projects.find((candidate) => runsProject(entry, candidate))
    const settings = asSliceTable(value)
    if (project === undefined) return [key, { ...settings, instances: 1 }]
    // A project has one debug port, which goes to the first slice that runs it.
    const isFirst = entries.find((candidate) => runsProject(candidate, project)) === entry
    const dev = devSettings(project, settings, isFirst ? ports : [])
    const artifact = devArtifact(project)
    return 'artifact' in settings ? [key, { ...dev, artifact }] : [artifact, dev]
  })
  const blueprint = { ...table.blueprint, name, ...NO_HEALTH_WAIT }
  const text = stringify({ ...table, blueprint, slices: Object.fromEntries(slices) })
  return { name, projects, text, debugPorts: ports }
}

function devSettings(project: Project, declared: SliceTable, ports: readonly DebugPort[]): object {
  // Source maps make stack traces point to source lines.
  const env = { NODE_OPTIONS: '--enable-source-maps', ...declared.env }
  // A Java slice's dependencies are stored under generated coordinates, which only the uploaded POM
  // lists.
  const classpathSetting = 'tool' in project ? { classpath: 'pom' } : {}
  const debug = ports.find(({ slice }) => slice === project.artifactId)
  return withDebugging({ ...declared, ...classpathSetting, instances: 1, env }, debug)
}

function devArtifact({ artifactId }: Project): string {
  return `${DEV_GROUP}:${artifactId}:${DEV_VERSION}`
}

/**
 * Returns a development name, so that the real blueprint is not replaced if the node also runs it.
 */
function devName(name: string): string {
  return name.slice(0, NAME_LENGTH_MAX - DEV_SUFFIX.length) + DEV_SUFFIX
}

const DEV_SUFFIX = '-dev'
