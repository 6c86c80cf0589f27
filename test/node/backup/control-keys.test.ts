import { expect, test } from 'vitest'
import { isAllowedInEmptyCluster, planControl } from '../../../src/node/backup/control-keys.ts'

function records(values: Record<string, string | object>) {
  return Object.entries(values).map(([key, value], at) => {
    return {
      key,
      value: typeof value === 'string' ? value : JSON.stringify(value),
      revision: at + 1,
    }
  })
}

function written(saved: Record<string, string | object>, present = {}) {
  const { writes } = planControl(records(saved), records(present))
  return writes.map((write) => write.map((it) => `${it.key}=${it.kind === 'put' && it.value}`))
}

test("a new server's own certificate allows a restore, and stays unless the saved one is newer", () => {
  const key = 'acme/host/repo.test'
  const until = (untilMs) => ({ [key]: { certificate: { untilMs } } })
  expect(isAllowedInEmptyCluster(key)).toBe(true)
  expect(written(until(1), until(2))).toEqual([])
  expect(written(until(2), until(1))).toHaveLength(1)
  expect(written(until(1), { [key]: { progress: {} } })).toHaveLength(1)
})

test('leaves out what names the nodes of the old cluster', () => {
  const saved = {
    'cluster/partitions/3': '',
    'platform/assignment/shop': '',
    'platform/caches': '',
    'platform/route/shop/web/1': '',
    'backup/restore': '',
    'platform/service/artifact-repo': { isInside: true },
    'platform/service/caching': { current: 1, next: { nodes: ['n1'] } },
  }
  expect(written(saved)).toEqual([['platform/service/caching={"current":1}']])
})

test('restores data directories without their nodes, unless they are deleted or never existed', () => {
  const directory = (id, more) => ({ id, slice: 'db', node: 'n1', onDisk: 'present', ...more })
  const directories = [
    directory('shop.db.1', { ordinal: 0 }),
    directory('shop.db.1', { node: 'n2' }),
    directory('shop.db.2', { isDeleted: true }),
    directory('shop.db.3', { onDisk: undefined }),
  ]
  const [[write]] = written({ 'platform/directories/shop': { format: 1, directories } })
  expect(JSON.parse(write.split('=')[1]).directories).toEqual([
    directory('shop.db.1', { ordinal: 0, node: '(backup)', onDisk: 'missing', isRestored: true }),
  ])
})

test('writes repositories in the order in which they were added, and blueprints last', () => {
  const saved = { 'platform/blueprint/a': {}, 'repository/b': {}, 'repository/c': { since: 1 } }
  expect(written(saved).flat()).toEqual([
    'repository/c={}',
    'repository/b={}',
    'platform/blueprint/a={}',
  ])
})

test('a cluster with only automatically created keys counts as empty', () => {
  const automatic = ['mirror/signing-key', 'downloads/unwritten/1', 'tickets/key', 'tokens/admin']
  const keys = [...automatic, 'mirror/trusted/abc', 'repository/central']
  expect(keys.filter(isAllowedInEmptyCluster)).toEqual(automatic)
})

test("replaces the new cluster's signing key with the saved key", () => {
  const key = 'mirror/signing-key'
  expect(written({ [key]: 'saved' }, { [key]: 'new' })).toEqual([[`${key}=saved`]])
})

test('renames a token in the write that replaces it, and only once', () => {
  const saved = { 'tokens/admin': 'old', 'tokens/admin-before-restore': 'older' }
  expect(written(saved, { 'tokens/admin': 'new' })).toEqual([
    ['tokens/admin=old', 'tokens/admin-before-restore-2=new'],
    ['tokens/admin-before-restore=older'],
  ])
  expect(written(saved, { ...saved, 'tokens/admin-before-restore-2': 'new' })[0]).toHaveLength(1)
})

test('writes an old secret value together with the blueprint that uses it', () => {
  const saved = {
    'platform/old-secret/db/1': 'unused',
    'platform/old-secret/db/2': 'used',
    'platform/blueprint/a': { format: 1, wish: { slices: [{ secretVersions: { db: 2 } }] } },
  }
  expect(written(saved)).toEqual([
    [expect.stringContaining('platform/blueprint/a='), 'platform/old-secret/db/2=used'],
  ])
})
