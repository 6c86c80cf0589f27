/** Implements `aether salvage`, which works on the data directory of a stopped node. */

import { mkdir, realpath, rename, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, extname, join, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AetherError } from '../base/fault.ts'
import { shellWord } from '../base/shell-word.ts'
import {
  SALVAGED_CLUSTER,
  type Salvage,
  type SalvageOptions,
  salvageDirectory,
} from '../cluster/salvage.driver.ts'
import { hasRunningInstances, isRunning, readNode } from '../platform/agent/shutdown.process.ts'
import {
  hasNamespace,
  NAMESPACE_OWNER,
  runAs,
} from '../platform/isolation/user-namespace.process.ts'
import { localDisk } from '../storage/disk.ts'
import { namesIn } from '../storage/salvage/file-copy.disk.ts'
import { readConfig } from './config/config.ts'
import type { Flags, Variables } from './config/given.ts'
import { hasPackageDefaults, setPackageDefaults } from './config/package-defaults.ts'

export type NodeSalvageOptions = Pick<SalvageOptions, 'onStep' | 'check'> & {
  readonly flags: Flags
  readonly env: Variables
  /** The new data directory, which must be missing or empty. */
  readonly to: string
}

/**
 * Staging subdirectory of the target. Its content is moved up only when the copy is complete, so
 * that an interrupted copy is not mistaken for a data directory.
 */
const STAGING_DIRECTORY = 'salvage-unfinished'

/**
 * Copies the readable data to `to`. Rejects with an AetherError or a system error. If copying
 * fails, the partial copy is removed.
 */
export async function salvageNode(
  options: NodeSalvageOptions,
): Promise<Salvage & { readonly from: string; readonly to: string }> {
  const { flags, env, onStep, check } = options
  const config = readConfig(flags, env)
  if (!config.ok) throw new AetherError('settings-refused', config.error.detail, '')
  const from = resolve(config.value.data)
  const to = resolve(options.to)
  await checkSource(from)
  await checkTarget(to, from)
  const staging = join(to, STAGING_DIRECTORY)
  // Only this user may read the data, as with a running node.
  const previousUmask = process.umask(0o077)
  try {
    await rm(staging, { recursive: true, force: true })
    await mkdir(staging, { recursive: true })
    const peering = config.value.cluster
    const hasSliceFiles =
      (await localDisk.exists(join(from, 'instances'))) && (await hasNamespace())
    const copyFiles = hasSliceFiles ? copyInNamespace : undefined
    const salvage = await salvageDirectory({ from, to: staging, peering, onStep, check, copyFiles })
    setPackageDefaults(staging, hasPackageDefaults(from))
    for (const name of await namesIn(staging)) {
      await rename(join(staging, name), join(to, name))
    }
    await rmdir(staging)
    await localDisk.syncDirectory(to)
    await localDisk.syncDirectory(dirname(to))
    return { ...salvage, from, to }
  } finally {
    process.umask(previousUmask)
    await rm(staging, { recursive: true, force: true })
  }
}

/** Copies files that may belong to slices. Instances get the copies back at their next start. */
async function copyInNamespace(
  from: string,
  to: string,
  except: Iterable<string> = [],
): Promise<string[]> {
  const args = [COPY_PROGRAM, from, to, ...except]
  return JSON.parse(await runAs(NAMESPACE_OWNER, { command: process.execPath, args }))
}

/** The path works both in the source tree and in the build. */
const COPY_PROGRAM = fileURLToPath(
  new URL(`../node/salvage-copy.process${extname(import.meta.url)}`, import.meta.url),
)

/**
 * Returns the command that starts the salvaged copy of a member whose control state has diverged.
 * The copy gets its own cluster name and ports, so that it can run next to the original cluster.
 */
export function divergedCopyStartCommand(directory: string): string {
  const cluster = `AETHER_CLUSTER_NAME=${shellWord(SALVAGED_CLUSTER)} AETHER_CLUSTER_LISTEN=127.0.0.1:8190`
  return `${cluster} aether start --port 8180 --data ${shellWord(directory)}`
}

async function checkSource(from: string): Promise<void> {
  if (!(await localDisk.exists(join(from, 'engine')))) {
    const next =
      'Specify the damaged directory with --data, or the configuration file with --config.'
    throw new AetherError('data-directory-foreign', `${from} is not a data directory`, next)
  }
  const node = readNode(from)
  if (node === undefined) return
  if (await isRunning(node)) {
    const next = `Stop it first: aether stop --data ${shellWord(from)}`
    throw new AetherError('data-directory-in-use', `a node is running on ${from}`, next)
  }
  // Running instances would write to files during the copy, and hold ports that the new node needs.
  if (await hasRunningInstances(from)) {
    const next = `Stop them first: aether stop --data ${shellWord(from)}`
    throw new AetherError(
      'data-directory-in-use',
      `instances are still running in the data directory ${from}`,
      next,
    )
  }
}

async function checkTarget(to: string, from: string): Promise<void> {
  const next = 'Specify a new directory, preferably on another disk.'
  const resolveViaParent = async () => join(await realpath(dirname(to)), basename(to))
  const realTo = await realpath(to).catch(resolveViaParent)
  const realFrom = await realpath(from)
  if ((realTo + sep).startsWith(realFrom + sep)) {
    throw new AetherError('data-directory-foreign', `${to} is inside the damaged directory`, next)
  }
  // Allow `lost+found`, which exists at the root of a file system.
  if ((await namesIn(to)).some((name) => name !== STAGING_DIRECTORY && name !== 'lost+found')) {
    throw new AetherError('data-directory-foreign', `${to} is not empty`, next)
  }
}
