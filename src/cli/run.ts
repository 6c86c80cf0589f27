import { basename } from 'node:path'
import { stringify } from 'smol-toml'
import { err } from '../base/result.ts'
import { applyText } from './blueprint-admin.ts'
import { deploy } from './deploy.ts'
import { badUsage } from './failure.ts'
import type { Outcome, Session } from './session.ts'

export type RunFlags = {
  readonly name?: string
  readonly memory?: string
  readonly health?: string
  readonly minHealthyTime?: string
  readonly env?: readonly string[]
}

/**
 * `aether run shop.jar`: stores the jar as a snapshot and applies a blueprint of one slice, to which everything below `/shop/` is
 * routed. After the next build the same command replaces the running version.
 */
export async function run(jar: string, flags: RunFlags, session: Session): Outcome {
  if (!/\.jar$/i.test(jar)) {
    const next = 'A JavaScript module is packed into one whose manifest has Slice-Main.'
    return err(badUsage(`${jar} is no jar`, next))
  }
  const name = flags.name ?? nameOf(basename(jar).slice(0, -'.jar'.length))
  if (name === '') return err(badUsage(`${jar} has no usable name`, 'Choose one with --name.'))
  const env: Record<string, string> = {}
  for (const setting of flags.env ?? []) {
    const equals = setting.indexOf('=')
    if (equals <= 0) return err(badUsage(`--env ${setting} has no name=value`))
    env[setting.slice(0, equals)] = setting.slice(equals + 1)
  }
  const coordinates = { group: GROUP, artifact: name, version: VERSION }
  const quiet = { ...session, repository: 'snapshots' }
  const stored = await deploy(jar, coordinates, quiet)
  if (!stored.ok) return stored
  const { memory, health } = flags
  const settings = { instances: 1, ...(memory && { memory }), ...(health && { health }), env }
  const text = stringify({
    blueprint: { name, requires: ['http-routing'], min_healthy_time: flags.minHealthyTime },
    slices: { [`${GROUP}:${name}:${VERSION}`]: settings },
    routing: { [`/${name}/*`]: name },
  })
  const applied = await applyText(Buffer.from(text), { dryRun: false, wait: true }, session)
  if (applied.ok) return applied
  // Nobody has seen the file that the lines are of.
  const lines = applied.error.lines?.map((line) => line.replace(/^ {2}line \d+: /, '  '))
  return err({ ...applied.error, lines })
}

/** The coordinates of jars that were started with `aether run`. */
const GROUP = 'run'
const VERSION = '1-SNAPSHOT'

/** `My_Shop-1.0.jar` is the shop `my-shop`. */
function nameOf(text: string): string {
  return text
    .replace(/[-_.]?\d+(?:\.\d+)*(?:[-.]?SNAPSHOT)?$/i, '')
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, 40)
    .replace(/-+$/, '')
}
