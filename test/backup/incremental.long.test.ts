import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Admin, bytesOf, filesIn, jarPath, sha256, startNode } from './fixture.ts'

/** Small enough to be stored in pages. */
const JAR_BYTES = 30_000

const jarOf = (version: number) => bytesOf(`${version}`, JAR_BYTES)
const pathOf = (version: number) => jarPath('lib', `1.${version}`)

async function deploy(node: Admin, first: number, last: number): Promise<void> {
  for (let at = first; at <= last; at++) await node.deploy(pathOf(at), jarOf(at))
}

/** Waits until the audit log has the deploys' events, which the next backup would otherwise add. */
async function deployAndSettle(node: Admin, first: number, last: number): Promise<void> {
  await deploy(node, first, last)
  const deployedMs = Date.now()
  const metric = /^aether_job_last_success_timestamp_seconds\{.*"audit-outbox".*\} (\S+)/m
  const drainedMs = async () => 1_000 * Number(metric.exec(await node.text('/metrics'))?.[1])
  await expect.poll(drainedMs).toBeGreaterThan(deployedMs)
}

function isInBackups(node: Admin, bytes: Buffer): boolean {
  return filesIn(join(node.home, 'out')).some((file) => readFileSync(file).includes(bytes))
}

/** Restores a backup, and checks that it has these of the versions up to `last`. */
async function expectVersions(node: Admin, id: string, last: number, has: (at: number) => boolean) {
  const restored = await startNode(node.home)
  await restored.json('backup', 'restore', 'out', id)
  for (let at = 1; at <= last; at++) {
    expect(await restored.digest(pathOf(at)), pathOf(at)).toBe(has(at) ? sha256(jarOf(at)) : 404)
  }
  await restored.server.kill()
}

test('a backup adds about what was deployed, after few writes or many', async () => {
  const node = await startNode()
  await node.untilServicesAreStored()
  await deployAndSettle(node, 1, 100)
  await node.json('backup', 'create', 'out')

  await deployAndSettle(node, 101, 101)
  const second = await node.json('backup', 'create', 'out')
  expect(second.addedBytes).toBeLessThan(2 * JAR_BYTES)

  // More writes than a partition remembers, so it is read whole.
  await deployAndSettle(node, 102, 251)
  const third = await node.json('backup', 'create', 'out')
  expect(third.addedBytes).toBeLessThan(1.2 * 150 * JAR_BYTES)

  await node.json('delete', 'com.acme:lib:1.50', '--purge')
  const fourth = await node.json('backup', 'create', 'out')
  expect(fourth.addedBytes).toBeLessThan(JAR_BYTES)

  await node.json('backup', 'verify', 'out')
  await expectVersions(node, second.id, 102, (at) => at <= 101)
  await expectVersions(node, fourth.id, 251, (at) => at !== 50)
})

test('the bytes of a deleted small file leave the backups, also if it was deployed again', async () => {
  const node = await startNode()
  await deploy(node, 1, 3)
  // Another artifact, so that the partition of `lib` does not change after the deletion.
  for (let at = 11; at <= 19; at++) await node.deploy(jarPath('again', `${at}`), jarOf(at))
  await node.json('backup', 'create', 'out')
  for (const name of ['lib:1.2', 'again:12'])
    await node.json('delete', `com.acme:${name}`, '--purge')
  await node.deploy(jarPath('again', '12'), jarOf(20))
  for (let count = 0; count < 16; count++) await node.json('backup', 'create', 'out', '--keep', '1')
  const { id } = await node.json('backup', 'create', 'out', '--keep', '1')
  expect([2, 12, 20].filter((at) => isInBackups(node, jarOf(at)))).toEqual([20])
  await expectVersions(node, id, 3, (at) => at !== 2)
})
