import { chmodSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { freePort } from '../../support/fixture/port.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Site } from '../cluster/site.ts'
import { RealPlatform } from './real-platform.ts'
import { Sequence } from './sequence.ts'

const THIS_VERSION = join(import.meta.dirname, '../../..')

/** Starts real nodes, and applies the first release. */
export async function begin(nodes, launcher) {
  const site = new Site()
  const firstPort = await freePort(nodes.length)
  // Released versions reject this setting.
  const settingsOf = (id) => (launcher ? '' : `internal_port = ${firstPort + nodes.indexOf(id)}\n`)
  await site.start(nodes, launcher, settingsOf)
  onTestFinished(() => site.close())
  const platform = new RealPlatform(site, `http://127.0.0.1:${firstPort}/shop`)
  await platform.open()
  const sequence = new Sequence(platform)
  await sequence.begin()
  return { site, platform, sequence }
}

/** Upgrades these nodes from the previous release under load. Processes, secrets and data stay. */
export async function expectSeamlessUpgrade(nodes) {
  const programs = temporaryDirectory()
  chmodSync(programs, 0o755)
  const installed = join(programs, 'installed')
  symlinkSync(unpackReleasedProgram(PREVIOUS_RELEASE, programs), installed)
  const { site, platform, sequence } = await begin(nodes, () => join(installed, 'bin/aether.mjs'))
  // This detaches the second data directory.
  await sequence.take(['apply', { back: { instances: 1 } }])
  const processes = await site.processes('shop')

  const traffic = platform.sendRequests(['/', '/back/'])
  onTestFinished(() => traffic.end())
  rmSync(installed)
  symlinkSync(THIS_VERSION, installed)
  await platform.command(['cluster', 'rolling-restart'])
  await expect.poll(() => site.processes('shop')).toEqual(processes)
  await sequence.check()
  expect(await traffic.end()).toEqual([])

  const states = async () =>
    (await platform.command(['blueprint', 'data'])).directories.map(({ state }) => state).sort()
  await expect.poll(states).toEqual(['attached', 'detached'])
  await sequence.take(['setSecret', 'wrong-2'])
  await sequence.take(['scale', 'front', 2])
  await sequence.take(['scale', 'back', 2])
  expect(await site.processes('shop')).toMatchObject(processes)
}
