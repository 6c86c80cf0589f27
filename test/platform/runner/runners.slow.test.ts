import { readdirSync, readlinkSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { aroundEach, describe, expect, test } from 'vitest'
import { hasRunningInstances, stopRunner } from '../../../src/platform/agent/shutdown.process.ts'
import { logDirectory, runnerHome } from '../../../src/platform/runner/paths.disk.ts'
import { readRecord } from '../../../src/platform/runner/record.disk.ts'
import { Runners } from '../../../src/platform/runner/runners.driver.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import {
  afterThisTest,
  connectNode,
  dataDirectory,
  eventually,
  isRunning,
  SERVER,
  script,
  withCleanups,
} from './fixture.ts'

aroundEach(withCleanups)

const [OLD, NEW] = [script('shop.old.1', SERVER), script('shop.new.1', SERVER)]

async function startNode(directory, specs) {
  const states = [[]]
  const runners = await Runners.connect({
    directory,
    isCurrent: () => true,
    heardAgoMs: () => 0,
    mayOverlap: () => false,
    onState: (statuses) => states.push(statuses),
    onFailure: () => {},
  })
  afterThisTest(() => runners.close())
  runners.run(specs)
  const healthyPid = async ({ id }, otherThan?) => {
    const find = () => states.at(-1).find((it) => it.id === id && it.pid !== otherThan)
    await eventually(() => expect(find()?.state).toBe('healthy'))
    return find().pid
  }
  return { runners, states, healthyPid }
}

/** A node that runs `OLD` and has exited. Its runner has another priority if `isChanged`. */
async function earlierNode(isChanged) {
  const directory = dataDirectory()
  afterThisTest(() => killRunner(runnerHome(directory, 1)))
  const node = await startNode(directory, [OLD])
  const pid = await node.healthyPid(OLD)
  await eventually(() => expect(instancesIn(directory)).toEqual([pid]))
  node.runners.close()
  const runner = readRecord(directory).runner.pid
  if (isChanged) setPriority(runner, getPriority() + 1)
  return { directory, pid, runner, second: runnerHome(directory, 1) }
}

const instancesIn = (home) => readRecord(home).instances.map(({ pid }) => pid)

describe.runIf(process.platform === 'linux').concurrent('a restarted node', () => {
  test('keeps its runner if nothing has changed', async () => {
    const { directory, pid, second } = await earlierNode(false)
    const node = await startNode(directory, [OLD, NEW])
    await node.healthyPid(NEW)
    expect(await node.healthyPid(OLD)).toBe(pid)
    expect(readRecord(second).runner).toBeUndefined()
  })

  test('moves an instance to a new runner at its next start, and never runs it twice', async () => {
    const { directory, pid, second } = await earlierNode(true)
    const node = await startNode(directory, [OLD, NEW])
    const newPid = await node.healthyPid(NEW)
    expect(await node.healthyPid(OLD)).toBe(pid)
    await eventually(() => expect(instancesIn(second)).toEqual([newPid]))

    process.kill(pid, 'SIGKILL')
    const movedPid = await node.healthyPid(OLD, pid)
    await eventually(() => expect(instancesIn(second)).toContain(movedPid))
    const counts = node.states.map((statuses) => statuses.filter(({ id }) => id === OLD.id).length)
    expect(Math.max(...counts)).toBe(1)
  })

  test('takes over the instances of a retired runner that dies', async () => {
    const { directory, pid, runner } = await earlierNode(true)
    const node = await startNode(directory, [OLD])
    process.kill(runner, 'SIGKILL')
    await node.healthyPid(OLD, pid)
    await eventually(() => expect(isRunning(pid)).toBe(false))
  })

  test('finds both runners again, and a stop reaches both', async () => {
    const { directory, pid } = await earlierNode(true)
    const first = await startNode(directory, [OLD, NEW])
    const newPid = await first.healthyPid(NEW)
    first.runners.close()
    const next = await startNode(directory, [OLD, NEW])
    expect([await next.healthyPid(OLD), await next.healthyPid(NEW)]).toEqual([pid, newPid])
    next.runners.close()

    expect(await stopRunner(directory)).toBe(true)
    expect(await hasRunningInstances(directory)).toBe(false)
    expect([pid, newPid].filter(isRunning)).toEqual([])
  })
})

test.runIf(process.platform === 'linux')(
  'a runner closes the log of an instance that is removed during its back-off',
  async () => {
    const node = await connectNode()
    node.runner.run([OLD, script('shop.crash.1', 'process.exit(1)')])
    await node.until('shop.crash.1', { state: 'waiting' })
    const descriptors = `/proc/${readRecord(node.directory).runner.pid}/fd`
    const openFiles = () =>
      readdirSync(descriptors).map((fd) => readlinkSync(`${descriptors}/${fd}`))
    const log = `${logDirectory(node.directory, 'shop.crash.1')}/1.log`
    await eventually(() => expect(openFiles()).toContain(log))

    node.runner.run([OLD])
    await eventually(() => expect(openFiles()).not.toContain(log))
  },
)
