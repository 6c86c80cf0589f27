import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stringify } from 'smol-toml'
import { readBlueprintTable } from '../../../blueprint/index.ts'
import type { Project } from './project.ts'

/**
 * The blueprint of `slice dev`: the slices in these folders, and what a blueprint beside them
 * names.
 */
export type DevBlueprint = {
  readonly name: string
  /** The file that says so; undefined when there is none. */
  readonly file: string | undefined
  readonly projects: readonly Project[]
  readonly text: string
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
  own: readonly Project[],
  neighbours: readonly Project[],
): DevBlueprint {
  for (const place of new Set([folder, dirname(folder)])) {
    for (const file of readdirSync(place).filter((name) => name.endsWith('.toml'))) {
      const read = readBlueprintTable(readFileSync(join(place, file)))
      const table: Table = read.ok ? read.value.table : {}
      const named = ({ groupId, artifactId }: Project) =>
        Object.keys(table.slices ?? {}).some((key) => key.startsWith(`${groupId}:${artifactId}:`))
      if (table.blueprint === undefined || !own.some(named)) continue
      const known = [...own, ...neighbours.filter((it) => own.every(isOther(it)))]
      return { ...adapted(table, known.filter(named)), file: join(place, file) }
    }
  }
  const [first] = own
  const name = devName(own.length === 1 && first !== undefined ? first.artifactId : 'slices')
  const text = stringify({
    blueprint: { name, requires: ['http-routing'], ...AT_ONCE },
    slices: Object.fromEntries(own.map((project) => [devArtifact(project), settingsOf({})])),
    routing: Object.fromEntries(own.map(({ artifactId }) => [`/${artifactId}/*`, artifactId])),
  })
  return { name, file: undefined, projects: own, text }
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

function isOther({ folder }: Project) {
  return (other: Project) => other.folder !== folder
}

/** With one instance of each slice, and the sources in the place of their releases. */
function adapted(table: Table, projects: readonly Project[]): Omit<DevBlueprint, 'file'> {
  const name = devName(table.blueprint?.name ?? '')
  const slices = Object.entries(table.slices ?? {}).map(([key, given]) => {
    const project = projects.find(({ groupId, artifactId }) =>
      key.startsWith(`${groupId}:${artifactId}:`),
    )
    const settings = typeof given === 'object' && given !== null ? given : {}
    if (project === undefined) return [key, { ...settings, instances: 1 }]
    return [devArtifact(project), settingsOf(settings)]
  })
  const blueprint = { ...table.blueprint, name, ...AT_ONCE }
  const text = stringify({ ...table, blueprint, slices: Object.fromEntries(slices) })
  return { name, projects, text }
}

/** So that errors name lines of the source. */
function settingsOf(settings: { readonly env?: object }): object {
  const env = { NODE_OPTIONS: '--enable-source-maps', ...settings.env }
  return { ...settings, instances: 1, env }
}

function devArtifact({ artifactId }: Project): string {
  return `${DEV_GROUP}:${artifactId}:${DEV_VERSION}`
}

/** Differs from the blueprint's usual name, so that a node that also runs that one keeps it. */
function devName(name: string): string {
  return `${name.slice(0, 36)}-dev`
}
