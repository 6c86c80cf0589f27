/** Which files of the cgroup hierarchy are written, on a directory that has its layout. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { Cgroup } from '../../../../src/platform/runner/system/cgroup.disk.ts'
import {
  CgroupTree,
  cgroupMemoryLimitBytes,
} from '../../../../src/platform/runner/system/cgroup-tree.process.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

const UNIT = '/system.slice/aether.service'
const USER = '/user.slice/user-1000.slice/user@1000.service'

/** A host on which the units `delegated` have `Delegate=yes`; `name@uid` for those of a user. */
function hostWith(own: string, delegated: readonly string[], files: Record<string, string> = {}) {
  const mount = temporaryDirectory()
  for (const [path, text] of Object.entries({ 'cgroup.controllers': 'cpu memory\n', ...files })) {
    mkdirSync(dirname(join(mount, path)), { recursive: true })
    writeFileSync(join(mount, path), text)
  }
  return {
    mount,
    ownGroup: () => own,
    isDelegated: ({ name, uid }) => delegated.includes(uid ? `${name}@${uid}` : name),
    read: (path: string) => readFileSync(join(mount, path), 'utf8'),
  }
}

function delegatedUnit(controllers = 'memory pids') {
  const host = hostWith(UNIT, ['aether.service'], {
    [`${UNIT}/cgroup.controllers`]: `${controllers}\n`,
    [`${UNIT}/cgroup.subtree_control`]: '\n',
    [`${UNIT}/cgroup.procs`]: '71\n',
  })
  return { host, tree: CgroupTree.find(host) }
}

test.each([
  [UNIT, UNIT],
  [`${UNIT}/aether-node`, UNIT],
  [`${UNIT}/a-delegate-subgroup`, UNIT],
  [`${USER}/app.slice/mine.service`, `${USER}/app.slice/mine.service`],
  ['/', ''],
])('a runner in %s makes its groups in "%s"', (own, parent) => {
  const host = hostWith(own, ['aether.service', 'mine.service@1000'])
  expect(CgroupTree.find(host)?.directory).toBe(host.mount + parent)
})

test.each([
  ['a unit without Delegate=', '/system.slice/plain.service'],
  ['a login session', '/user.slice/user-0.slice/session-3.scope'],
  ['a terminal of a desktop', `${USER}/app.slice/vte-spawn-1.scope`],
  ['the tree of another program', '/system.slice/docker.service/payload/one'],
  ['a group that is no unit', '/openrc.aether'],
])('a runner in %s makes no groups', (_, own) => {
  expect(CgroupTree.find(hostWith(own, ['docker.service', 'user@1000.service']))).toBeUndefined()
})

test('a runner makes no groups in a container, or with cgroup v1', () => {
  expect(CgroupTree.find(hostWith('/', [], { 'cgroup.type': 'domain\n' }))).toBeUndefined()
  const old = hostWith(UNIT, ['aether.service'])
  rmSync(join(old.mount, 'cgroup.controllers'))
  expect(CgroupTree.find(old)).toBeUndefined()
})

test('the node moves into a leaf, and nothing is written outside of the unit', () => {
  const { host, tree } = delegatedUnit()
  tree.enableControllers()
  Cgroup.make(tree, 'aether-1-shop.web.1', 2 ** 20).addProcess(72)
  expect(host.read(`${UNIT}/aether-node/cgroup.procs`)).toBe('71')
  expect(host.read(`${UNIT}/cgroup.subtree_control`)).toBe('+memory')
  expect(host.read(`${UNIT}/aether-1-shop.web.1/memory.max`)).toBe('1048576')
  expect(host.read(`${UNIT}/aether-1-shop.web.1/cgroup.procs`)).toBe('72')
  const outside = globSync(['*', 'system.slice/*'], { cwd: host.mount }).sort()
  expect(outside).toEqual(['cgroup.controllers', 'system.slice', UNIT.slice(1)])
})

test('a node that ends disables the controllers only where a runner has enabled them', () => {
  const { host, tree } = delegatedUnit()
  expect(CgroupTree.inUse(host)).toBeUndefined()
  tree.enableControllers()
  CgroupTree.inUse({ ...host, ownGroup: () => `${UNIT}/aether-node` }).disableControllers()
  expect(host.read(`${UNIT}/cgroup.subtree_control`)).toBe('-memory -cpu')
  const root = hostWith('/', [], { 'cgroup.subtree_control': 'cpu memory\n' })
  CgroupTree.find(root).disableControllers()
  expect(root.read('cgroup.subtree_control')).toBe('cpu memory\n')
})

test('a group gets its limits back after a restart of the node, and no longer counts memory', () => {
  const { host, tree } = delegatedUnit('cpu memory')
  const group = Cgroup.make(tree, 'one', 2 ** 20)
  const write = (file: string, text: string) =>
    writeFileSync(join(tree.directory, 'one', file), text)
  group.yield(true)
  write('memory.current', '5000\n')
  write('memory.stat', 'anon 4000\ninactive_file 1000\n')
  group.restoreLimits()
  expect(group.memoryBytes).toBe(4_000)
  write('memory.max', 'max\n')
  write('cpu.weight', '100\n')
  group.restoreLimits()
  expect(host.read(`${UNIT}/one/memory.max`)).toBe('1048576')
  expect(host.read(`${UNIT}/one/cpu.weight`)).toBe('10')
  expect(group.memoryBytes).toBeUndefined()
})

test('the memory limit of a unit or a slice counts for a node in a group below it', () => {
  const own = `${UNIT}/aether-node`
  const limits = { [`${own}/memory.max`]: 'max\n', [`${UNIT}/memory.max`]: '4096\n' }
  expect(cgroupMemoryLimitBytes(hostWith(own, [], limits))).toBe(4_096)
  const lower = { ...limits, 'system.slice/memory.high': '2048\n' }
  expect(cgroupMemoryLimitBytes(hostWith(own, [], lower))).toBe(2_048)
  expect(cgroupMemoryLimitBytes(hostWith(own, []))).toBe(Number.POSITIVE_INFINITY)
})

test('an OOM kill is an overrun only if the group has reached its own limit', () => {
  const { tree } = delegatedUnit()
  const group = Cgroup.make(tree, 'one', 2 ** 20)
  const events = join(tree.directory, 'one', 'memory.events')
  writeFileSync(events, 'oom 0\noom_kill 1\n')
  expect(group.hasOverrun).toBe(false)
  writeFileSync(events, 'oom 1\noom_kill 1\n')
  expect(group.hasOverrun).toBe(true)
})
