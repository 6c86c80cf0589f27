/**
 * Three nodes as processes. strace delays each sync of one of them by three seconds.
 * @module-tag full-size
 */
import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { ClusterFixture, sendRequest } from '../support/fixture/cluster.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const IDS = ['n1', 'n2', 'n3']
const SYNCS = 'fsync,fdatasync'

/** A POM, a value that takes two syncs, and a file in chunks. */
const SIZES = [300, 5_000, 400_000]

const canTrace = process.getuid?.() === 0 && spawnSync('strace', ['-V']).status === 0

async function delaySyncs(pid: number): Promise<void> {
  const delay = ['-e', `trace=${SYNCS}`, '-e', `inject=${SYNCS}:delay_enter=3s`]
  const strace = spawn('strace', ['-f', '-o', '/dev/null', ...delay, '-p', `${pid}`])
  onTestFinished(() => void strace.kill())
  // It says when it is attached.
  await once(strace.stderr, 'data')
}

test('one slow disk of three fails no deploy through any node', async ({ skip }) => {
  skip(!canTrace, 'needs root and strace')
  const cluster = await ClusterFixture.found(IDS, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  await Promise.all(IDS.map((id) => cluster.node(id).start()))
  await Promise.all(IDS.map((id) => cluster.node(id).ready()))
  await cluster.authorize()
  await delaySyncs(cluster.node('n3').pid)

  const deploy = async (at: number) => {
    const { id, origin } = cluster.node(IDS[at % 3]!)
    const body = randomBytes(SIZES[Math.floor(at / 3) % 3]! / 2).toString('hex')
    const url = `${origin}/repository/releases/com/acme/a${at}/1/a${at}-1.zip`
    const options = { method: 'PUT', headers: cluster.credentials, body, timeoutMs: 60_000 }
    const answer = await sendRequest(url, options)
    return answer.status === 201 ? [] : `${id}: ${answer.status} ${answer.body}`
  }
  const deploys = []
  for (let at = 0; at < 90; at++) {
    deploys.push(deploy(at))
    await sleep(300)
  }
  expect((await Promise.all(deploys)).flat()).toEqual([])
  const logs = IDS.map((id) => cluster.node(id).logTail(Number.POSITIVE_INFINITY)).join()
  expect(logs).toMatch(/disk.*slow.*primary/)
  expect(logs).not.toContain('a member is down')
}, 180_000)
