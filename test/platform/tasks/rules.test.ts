import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { examineBlueprint } from '../../../src/platform/blueprint/index.ts'
import { readLogPage } from '../../../src/platform/runner/logs/log-page.disk.ts'
import { expiredTasks } from '../../../src/platform/tasks/task-rules.ts'

const WEB = '[slices."com.acme:Shop_Web:1"]'
const WORKER = '[slices.worker]\nartifact = "com.acme:shop:1"'

function examine(...tables) {
  const file = Buffer.from(['[blueprint]\nname = "shop"', ...tables].join('\n'))
  const { written, faults } = examineBlueprint(file)
  return faults.length > 0 ? faults : written.blueprint.beforeRollout
}

test('[before_rollout] names its slice, unless there is only one', () => {
  const task = { slice: 'shop-web', args: ['up'] }
  expect(examine(WEB, '[before_rollout]\nargs = ["up"]')).toEqual(task)
  expect(examine(WEB, WORKER, '[before_rollout]\nslice = "Shop_Web"\nargs = ["up"]')).toEqual(task)
  expect(examine(WEB, WORKER, '[before_rollout]')).toEqual([
    { line: 6, detail: expect.stringContaining('available: shop-web, worker') },
  ])
  expect(examine(WEB, '[before_rollout]\nslice = "api"')).toEqual([
    { line: 5, detail: 'there is no slice "api"; available: shop-web' },
  ])
  expect(examine(WEB, '[before_rollout]\nargs = [1.10]')).toEqual([
    { line: 5, detail: expect.stringContaining('must be a string in quotes') },
  ])
})

test('old tasks expire, but not while they run or a revision refers to them', () => {
  const records = Array.from({ length: 40 }, (_, createdMs) => {
    const state = createdMs === 21 ? 'running' : 'failed'
    const isBeforeRollout = createdMs < 14
    return { id: `${createdMs}`, blueprint: 'shop', createdMs, state, isBeforeRollout }
  })
  const tasks = new Map(records.map((record) => [record.id, { record }]))
  const blueprints = new Map([['shop', { record: { desired: { taskId: '0' } } }]])
  const expired = expiredTasks('shop', { tasks, blueprints }).map(({ id }) => Number(id))
  expect(expired).toEqual([1, 14, 15, 16, 17, 18, 19, 20, 22, 23, 24, 25, 26, 27])
  expect(expiredTasks('shop', { tasks, blueprints: new Map() })).toHaveLength(39)
})

test('a log is read across its files, with a notice for files that were rotated away', async () => {
  const directory = join(mkdtempSync(join(tmpdir(), 'aether-log-')), 'log')
  onTestFinished(() => rmSync(join(directory, '..'), { recursive: true }))
  mkdirSync(directory)
  const lineOf = (text) => `2026-01-31T12:00:00.000Z stdout ${text}\n`
  const many = Array.from({ length: 20_000 }, (_, line) => `größe ${line}`)
  writeFileSync(join(directory, '2.log'), many.map(lineOf).join(''))
  writeFileSync(join(directory, '3.log'), lineOf('last') + lineOf('unfinished').trimEnd())
  const texts = []
  for (let page = { next: { file: 1, offset: 7 }, hasMore: true }; page.hasMore;) {
    page = await readLogPage(directory, page.next)
    texts.push(...page.lines.map(({ text }) => text))
  }
  expect(texts).toEqual([expect.stringContaining('some output is missing'), ...many, 'last'])
})

test('a log that cannot be listed is an error, and only a missing log is empty', async () => {
  const directory = join(mkdtempSync(join(tmpdir(), 'aether-log-')), 'log')
  onTestFinished(() => rmSync(join(directory, '..'), { recursive: true }))
  const start = { file: 1, offset: 0 }
  expect(await readLogPage(directory, start)).toEqual({ lines: [], next: start, hasMore: false })
  symlinkSync(directory, directory)
  await expect(readLogPage(directory, start)).rejects.toMatchObject({ code: 'ELOOP' })
})
