import { basename } from 'node:path'
import { stringify } from 'smol-toml'
import { RUN_GROUP } from '../../../api-types/claims.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import {
  parseBlueprint,
  parseSliceArtifact,
  sliceNameOf,
} from '../../../platform/blueprint/index.ts'
import { parseEnvFlag } from '../../input/env-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { applyText } from '../blueprint/blueprint-admin.ts'
import { fetchBlueprintStatus } from '../blueprint/blueprint-watch.ts'
import { deploy } from '../deploy/deploy.ts'
import { confirmReplacement, planReplacement } from './replacement.ts'
import { applyWithWorkingRoute } from './run-route.ts'

export type RunFlags = {
  readonly name?: string
  readonly inherit?: true
  readonly replace?: true
  readonly memory?: string
  readonly health?: string
  readonly classpath?: string
  readonly java?: string
  readonly route?: readonly string[]
  readonly keepPrefix?: boolean
  /** False with `--no-port`. */
  readonly port?: boolean
  readonly startTimeout?: string
  readonly minHealthyTime?: string
  readonly env?: readonly string[]
}

/**
 * Implements `aether run`. For `shop.jar`, it stores the jar as a snapshot, and applies a
 * single-slice blueprint that is routed at `/shop/`. Running the command again replaces the running
 * version. Given coordinates, it runs an artifact that is already in a repository.
 */
export async function run(
  jarOrCoordinates: string,
  args: readonly string[],
  flags: RunFlags,
  session: Session,
): CommandOutcome {
  const chosenName = flags.name ?? (await nameWithoutClassifier(jarOrCoordinates, session))
  const program = programOf(jarOrCoordinates, chosenName)
  if (!program.ok) return program
  const text = blueprintText(program.value, args, flags)
  if (!text.ok) return text
  // Validate the options before uploading a jar, which may be large.
  const parsed = parseBlueprint(text.value)
  if (!parsed.ok) {
    const lines = parsed.error.map(({ detail }) => `  ${detail.replace(SETTING_PATH, optionOf)}`)
    return err({ ...refused(`cannot run ${jarOrCoordinates} with these options`), lines })
  }
  const { name, isFile } = program.value
  const confirmed = flags.replace ? ok(undefined) : await confirmReplacement(name, session)
  if (!confirmed.ok) return confirmed
  if (isFile) {
    const coordinates = { group: RUN_GROUP, artifact: name, version: VERSION, classifier: '' }
    const stored = await deploy(jarOrCoordinates, coordinates, {
      ...session,
      repository: 'snapshots',
    })
    if (!stored.ok) return stored
  }
  let shown = confirmed.value
  const apply = async (contextPath?: string) => {
    const routed = contextPath ? { ...flags, route: [contextPath], keepPrefix: true } : flags
    const file = blueprintText(program.value, args, routed)
    if (!file.ok) return file
    const plan = shown ? await planReplacement(shown, file.value, session) : ok(undefined)
    if (!plan.ok) return plan
    // A second apply only corrects the route of the first.
    shown = undefined
    const options = { dryRun: false, wait: true, inherit: flags.inherit, plan: plan.value }
    return applyText(file.value, options, session)
  }
  const hasRouteFlags = flags.route !== undefined || flags.keepPrefix || flags.port === false
  const settings = [...(flags.env ?? []), ...args]
  const applied = await (hasRouteFlags
    ? apply()
    : applyWithWorkingRoute({ name, settings, apply }, session))
  if (applied.ok) return applied
  // Leave out the line numbers, which refer to a generated file that the user has not seen.
  const faults = applied.error.problem?.faults ?? []
  const lines = faults.length > 0 ? faults.map(({ detail }) => `  ${detail}`) : applied.error.lines
  const isNotDeployed = !isFile && faults.some(({ kind }) => kind === 'not-deployed')
  const downloadHint = `Only artifacts deployed to this server can run. For a program from another server: aether resolve ${shellWord(jarOrCoordinates)} -o ${shellWord(name)}.jar && aether run ${shellWord(name)}.jar`
  return err({ ...applied.error, lines, ...(isNotDeployed && { next: downloadHint }) })
}

type Program = {
  /** The blueprint's name. */
  readonly name: string
  readonly artifact: string
  readonly slice: string
  readonly isFile: boolean
}

function programOf(
  jarOrCoordinates: string,
  chosenName: string | undefined,
): Result<Program, Failure> {
  const [, stem, extension] = ARCHIVE.exec(basename(jarOrCoordinates)) ?? []
  if (stem !== undefined) {
    const name = chosenName ?? nameOf(stem)
    if (name === '')
      return err(badUsage(`${jarOrCoordinates} has no usable name`, 'Choose one with --name.'))
    const artifact =
      extension === 'jar'
        ? `${RUN_GROUP}:${name}:${VERSION}`
        : `${RUN_GROUP}:${name}:${extension}:${VERSION}`
    return ok({ name, artifact, slice: name, isFile: true })
  }
  const slice = sliceNameOf(parseSliceArtifact(jarOrCoordinates)?.artifactId ?? '')
  if (slice !== '')
    return ok({ name: chosenName ?? slice, artifact: jarOrCoordinates, slice, isFile: false })
  const next = 'A JavaScript module must be packaged into a jar whose manifest has Slice-Main.'
  return err(badUsage(`${jarOrCoordinates} is not a jar, a war or group:artifact:version`, next))
}

const ARCHIVE = /^(.*)\.([jw]ar)$/is

function nameOf(stem: string): string {
  return sliceNameOf(stem.replace(VERSION_SUFFIX, '').replace(/[^a-z0-9]+/gi, '-'))
}

/**
 * Returns the blueprint name for a jar with a classifier: `shop` for `shop-1.0-all.jar`, so that
 * the next version replaces it. Returns undefined for other jars. Also returns undefined if a
 * blueprint exists under the name that older releases chose, `shop-1-0-all`, so that it keeps that
 * name.
 */
async function nameWithoutClassifier(file: string, session: Session): Promise<string | undefined> {
  const [, stem = ''] = ARCHIVE.exec(basename(file)) ?? []
  const [, artifactId] = STEM_WITH_CLASSIFIER.exec(stem) ?? []
  if (artifactId === undefined) return undefined
  const name = sliceNameOf(artifactId.replace(/[^a-z0-9]+/gi, '-'))
  const legacyName = nameOf(stem)
  if (name === legacyName) return undefined
  const legacyBlueprint = await fetchBlueprintStatus(legacyName, session)
  return legacyBlueprint.ok ? undefined : name
}

/** Pattern for a file name stem such as `shop-1.0-all`. It captures the part before the version. */
const STEM_WITH_CLASSIFIER = /^(.+?)-\d+(?:\.\d+)+[-.].*[a-z]/i

/** The version under which `aether run` stores jars. */
const VERSION = '1-SNAPSHOT'

/** The version at the end of a file name. `My_Shop-1.0.jar` gets the name `my-shop`. */
const VERSION_SUFFIX = /[-_.]?\d+(?:\.\d+)*(?:[-.]?SNAPSHOT)?$/i

function blueprintText(
  { name, artifact, slice }: Program,
  args: readonly string[],
  flags: RunFlags,
): Result<Uint8Array, Failure> {
  const parsedEnv = parseEnvFlag(flags.env ?? [])
  if (!parsedEnv.ok) return parsedEnv
  const env = parsedEnv.value
  const { memory, health, port = true, keepPrefix = false } = flags
  const defaultRoutes = port ? [`/${name}/`] : []
  const routes = (flags.route ?? defaultRoutes).map(asPrefix)
  const settings = {
    instances: 1,
    memory: memory || undefined,
    health: health || undefined,
    classpath: flags.classpath,
    java: /^\d+$/.test(flags.java ?? '') ? Number(flags.java) : flags.java,
    start_timeout: secondsIfNumber(flags.startTimeout),
    port: port ? undefined : false,
    args: args.length > 0 ? args : undefined,
    env,
  }
  const target = keepPrefix ? { slice, keep_prefix: true } : slice
  const text = stringify({
    blueprint: {
      name,
      requires: routes.length > 0 ? ['http-routing'] : [],
      min_healthy_time: secondsIfNumber(flags.minHealthyTime),
    },
    slices: { [artifact]: settings },
    routing: Object.fromEntries(routes.map((route) => [route, target])),
  })
  return ok(Buffer.from(text))
}

/**
 * Converts a route to a prefix match: `shop`, `/shop` and `/shop/` all become `/shop/*`, and the
 * host name `shop.example` becomes `shop.example/*`. A path that ends with `*` or has a
 * `{parameter}` is left unchanged.
 */
function asPrefix(route: string): string {
  if (!route.includes('/')) {
    const isHostName = route.includes('.')
    return isHostName ? `${route}/*` : `/${route}/*`
  }
  const isPattern = /\*$|\{/.test(route)
  return isPattern ? route : `${route.replace(/\/$/, '')}/*`
}

/** Appends `s` to a bare number, so that it means seconds, as a number in a blueprint file does. */
function secondsIfNumber(duration: string | undefined): string | undefined {
  return duration?.replace(/^[\d.]+$/, '$&s')
}

/** A setting's path in a blueprint error, such as `slices.run:shop:1-SNAPSHOT.memory`. */
const SETTING_PATH =
  /\b(?:blueprint|slices\.\S*?)\.(name|memory|health|classpath|java|env|\w+_time(?:out)?)\b/

function optionOf(_path: string, setting: string): string {
  return `--${setting.replaceAll('_', '-')}`
}
