import { expect, test } from 'vitest'
import type { InstanceSpec, InstanceState } from '../../../src/platform/runner/index.ts'
import { type RunnerInput, Supervisor } from '../../../src/platform/runner/supervisor.ts'
import type { Health } from '../../../src/platform/runner/supervisor-messages.ts'

test('starts what is in the list, and ends what is not', () => {
  const { step, state } = supervised()
  expect(step({ kind: 'run', instances: [spec('a'), spec('b')] })).toEqual(['start a', 'start b'])
  started(step, 'a')
  expect(step({ kind: 'run', instances: [spec('b')] })).toEqual(['terminate a'])
  expect(state('a')).toBe('stopping')
  expect(step({ kind: 'ended', id: 'a', reason: 'ended with code 0' })).toEqual([])
  expect(state('a')).toBeUndefined()
  expect(state('b')).toBe('starting')
})

test('leaves alone what is in the next list as it was', () => {
  const { step, up } = supervised()
  up(spec('a'))
  expect(step({ kind: 'run', instances: [spec('a')] })).toEqual([])
})

test('starts another revision when the old one has ended', () => {
  const { step, up, state } = supervised()
  up(spec('a'))
  expect(step({ kind: 'run', instances: [spec('a', { revision: '2' })] })).toEqual(['terminate a'])
  expect(step({ kind: 'ended', id: 'a', reason: 'was ended by SIGTERM' })).toEqual(['start a'])
  expect(state('a')).toBe('starting')
})

test('kills what does not end within its grace, again and again', () => {
  const { step, up, pass } = supervised()
  up(spec('a', { graceMs: 4_000 }))
  step({ kind: 'run', instances: [] })
  expect(pass(3_999)).toEqual([])
  expect(pass(1)).toEqual(['kill a'])
  expect(pass(1_000)).toEqual(['kill a'])
})

test('restarts what crashes after pauses that double, and calls it failed at last', () => {
  const { step, pass, state, status } = supervised()
  step({ kind: 'run', instances: [spec('a')] })
  const pauses: number[] = []
  const states: (InstanceState | undefined)[] = []
  for (let crash = 0; crash < 8; crash++) {
    step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
    states.push(state('a'))
    let pauseMs = 0
    while (pass(1_000).length === 0) pauseMs += 1_000
    pauses.push(pauseMs + 1_000)
  }
  expect(pauses).toEqual([1, 2, 4, 8, 16, 32, 60, 60].map((seconds) => seconds * 1_000))
  expect(states).toEqual([...Array(4).fill('waiting'), ...Array(4).fill('failed')])
  expect(status('a')).toMatchObject({ state: 'failed', restarts: 8, reason: 'ended with code 1' })
  started(step, 'a')
  expect(state('a')).toBe('failed')
  probed(step, 'a', WELL)
  expect(status('a')).toMatchObject({ state: 'healthy', reason: undefined })
})

test('forgets crashes after a calm time', () => {
  const { step, up, pass } = supervised()
  up(spec('a'))
  for (const _ of [1, 2, 3]) {
    step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
    pass(60_000)
    started(step, 'a')
    probed(step, 'a', WELL)
  }
  pass(5 * 60_000)
  step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
  expect(pass(999)).toEqual([])
  expect(pass(1)).toEqual(['start a'])
})

test('kills what is not healthy in time, and says what it was waiting for', () => {
  const { step, pass, status } = supervised()
  step({ kind: 'run', instances: [spec('a', { startTimeoutMs: 60_000 })] })
  started(step, 'a')
  pass(30_000)
  probed(step, 'a', { ...SILENT, reason: 'nothing is listening on its port 20001' })
  expect(pass(30_000)).toEqual(['probe a', 'kill a'])
  expect(status('a')?.reason).toBe('nothing is listening on its port 20001 after 60 s')
  step({ kind: 'ended', id: 'a', reason: 'was killed' })
  expect(status('a')).toMatchObject({
    state: 'waiting',
    reason: 'nothing is listening on its port 20001 after 60 s',
  })
})

test('probes often at first, and rarely once it is healthy', () => {
  const { step, pass } = supervised()
  step({ kind: 'run', instances: [spec('a')] })
  started(step, 'a')
  expect(pass(0)).toEqual(['probe a'])
  expect(pass(500)).toEqual([])
  probed(step, 'a', SILENT)
  expect(pass(49)).toEqual([])
  expect(pass(1)).toEqual(['probe a'])
  for (let second = 0; second < 10; second++) {
    probed(step, 'a', WELL)
    expect(pass(1_000)).toEqual(['probe a'])
  }
  probed(step, 'a', WELL)
  expect(pass(4_999)).toEqual([])
  expect(pass(1)).toEqual(['probe a'])
})

test('counts healthy time up to the last passed check, and anew after it was unhealthy', () => {
  const { step, up, pass, status } = supervised()
  up(spec('a'))
  const times = [WELL, SILENT, WELL, SILENT, SILENT, SILENT, WELL, WELL].map((health) => {
    pass(1_000)
    probed(step, 'a', health)
    return status('a')?.healthyMs
  })
  expect(times).toEqual([1_000, 1_000, 3_000, 3_000, 3_000, 0, 0, 1_000])
  step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
  expect(status('a')?.healthyMs).toBe(0)
})

test('finds an instance unwell after three bad answers, and does not kill it as long as it answers', () => {
  const { step, up, pass, status } = supervised()
  up(spec('a'))
  const seen = [1, 2, 3].map(() => {
    pass(5_000)
    probed(step, 'a', { isHealthy: false, isSilent: false, reason: 'GET /health answers 503' })
    return status('a')?.state
  })
  expect(seen).toEqual(['healthy', 'healthy', 'unhealthy'])
  expect(status('a')?.reason).toBe('GET /health answers 503')
  for (let second = 0; second < 600; second++) {
    expect(pass(1_000)).toEqual(['probe a'])
    probed(step, 'a', { isHealthy: false, isSilent: false, reason: 'GET /health answers 503' })
  }
  pass(1_000)
  probed(step, 'a', WELL)
  expect(status('a')).toMatchObject({ state: 'healthy', reason: undefined })
})

test('kills what has hung for as long as its start may take', () => {
  const { step, up, pass, status } = supervised()
  up(spec('a', { startTimeoutMs: 40_000 }))
  for (let second = 0; second < 39; second++) {
    pass(1_000)
    probed(step, 'a', SILENT)
  }
  expect(status('a')?.state).toBe('unhealthy')
  pass(1_000)
  expect(probed(step, 'a', SILENT)).toEqual(['kill a'])
  expect(status('a')?.reason).toBe('has not responded for 40 s')
})

test('kills what takes too much memory, and counts it as a crash', () => {
  const { step, up, status } = supervised()
  up(spec('a', { memoryBytes: 512 * 2 ** 20 }))
  expect(step({ kind: 'overran', id: 'a' })).toEqual(['kill a'])
  expect(step({ kind: 'overran', id: 'a' })).toEqual([])
  step({ kind: 'ended', id: 'a', reason: 'was killed' })
  expect(status('a')).toMatchObject({ state: 'waiting', reason: 'used more than 512 MB' })
})

test('ends what may not outlive its node, within 2 s, and starts it only with another list', () => {
  const { step, up, pass, state } = supervised()
  const single = spec('a', { outlivesNodeMs: 3_000, graceMs: 30_000 })
  up(single)
  expect(pass(2_900)).toEqual(['probe a'])
  step({ kind: 'alive' })
  expect(pass(2_999)).toEqual([])
  expect(pass(1)).toEqual(['terminate a'])
  expect(pass(1_500)).toEqual(['kill a'])
  step({ kind: 'ended', id: 'a', reason: 'was killed' })
  expect(step({ kind: 'run', instances: [single] })).toEqual([])
  expect(step({ kind: 'alive' })).toEqual([])
  expect(pass(1_000)).toEqual([])
  expect(state('a')).toBe('waiting')
  expect(step({ kind: 'run', instances: [single] })).toEqual(['start a'])
})

test('lets an instance outlive the time when its node was heard last, if it is told that', () => {
  const { step, pass } = supervised()
  const instances = ['a', 'b'].map((id) => spec(id, { outlivesNodeMs: 20_000 }))
  step({ kind: 'run', instances })
  pass(15_000)
  step({ kind: 'late', agoMs: 3_000, ids: ['a', 'unknown'] })
  step({ kind: 'late', agoMs: 9_000, ids: ['a'] })
  expect(pass(5_000)).toEqual(['terminate b'])
  expect(pass(11_999)).not.toContain('terminate a')
  expect(pass(1)).toContain('terminate a')
})

test('ends what has become a singleton as early as any', () => {
  const { step, pass } = supervised()
  const before = ['a', 'b'].map((id) => spec(id, { outlivesNodeMs: 20_000 }))
  step({ kind: 'run', instances: before })
  const single = { outlivesNodeMs: 5_000, graceMs: 30_000 }
  const list = [spec('a', single), spec('b', { ...single, revision: '2' })]
  expect(step({ kind: 'run', instances: list })).toEqual(['terminate b'])
  expect(pass(4_999)).not.toContain('terminate a')
  expect(pass(1)).toEqual(['terminate a'])
  expect(pass(1_500)).toEqual(['kill a', 'kill b'])
})

test('cuts the grace of what is ending already when its node falls silent', () => {
  const { step, up, pass } = supervised()
  up(spec('a', { outlivesNodeMs: 3_000, graceMs: 30_000 }))
  step({ kind: 'run', instances: [] })
  expect(pass(3_000)).toEqual([])
  expect(pass(1_500)).toEqual(['kill a'])
})

test('blames nobody for the time that the runner itself was stopped', () => {
  const { step, pass, skip, state } = supervised()
  step({ kind: 'run', instances: [spec('a', { startTimeoutMs: 10_000 })] })
  started(step, 'a')
  pass(5_000)
  probed(step, 'a', SILENT)
  expect(skip(60_000)).toEqual(['probe a'])
  probed(step, 'a', WELL)
  expect(state('a')).toBe('healthy')
  skip(60_000)
  expect(probed(step, 'a', SILENT)).toEqual([])
})

test('keeps to the pause of a crashed instance when the list is repeated', () => {
  const { step, up, pass } = supervised()
  up(spec('a'))
  step({ kind: 'overran', id: 'a' })
  step({ kind: 'run', instances: [spec('a')] })
  expect(step({ kind: 'ended', id: 'a', reason: '' })).toEqual([])
  expect(pass(999)).toEqual([])
  expect(pass(1)).toEqual(['start a'])
})

test('starts a new revision at once, whatever became of the old one', () => {
  const { step, pass, status } = supervised()
  step({ kind: 'run', instances: [spec('a')] })
  for (const _ of [1, 2, 3, 4]) {
    step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
    pass(60_000)
  }
  step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
  const next = spec('a', { revision: '2' })
  expect(step({ kind: 'run', instances: [next] })).toEqual(['start a'])
  expect(status('a')).toMatchObject({ restarts: 0, reason: undefined })
  step({ kind: 'ended', id: 'a', reason: 'ended with code 1' })
  expect(pass(1_000)).toEqual(['start a'])
})

test('forgets what is taken from the list while it ends for another reason', () => {
  const { step, up, pass, state } = supervised()
  up(spec('a'))
  step({ kind: 'run', instances: [spec('a', { revision: '2' })] })
  expect(step({ kind: 'run', instances: [] })).toEqual([])
  expect(step({ kind: 'ended', id: 'a', reason: '' })).toEqual([])
  expect(state('a')).toBeUndefined()

  up(spec('a', { outlivesNodeMs: 3_000, graceMs: 30_000 }))
  step({ kind: 'run', instances: [] })
  pass(3_000)
  step({ kind: 'ended', id: 'a', reason: '' })
  expect(state('a')).toBeUndefined()
})

test('ends when there has been nothing to run for a while, or when it is told to and all have ended', () => {
  const { step, pass, up } = supervised()
  up(spec('a'))
  expect(pass(3_600_000)).not.toContain('end')
  step({ kind: 'run', instances: [] })
  step({ kind: 'ended', id: 'a', reason: '' })
  expect(pass(4_999)).toEqual([])
  expect(pass(1)).toEqual(['end'])

  const other = supervised()
  other.up(spec('a'))
  expect(other.step({ kind: 'quit' })).toEqual(['terminate a'])
  expect(other.step({ kind: 'run', instances: [spec('a')] })).toEqual([])
  expect(other.step({ kind: 'ended', id: 'a', reason: '' })).toEqual(['end'])
})

test('does not wait for a node that is gone when nothing may run without it', () => {
  const { step, up, pass } = supervised()
  step({ kind: 'connected', hasNode: true })
  up(spec('a', { outlivesNodeMs: 3_000 }))
  pass(3_000)
  step({ kind: 'ended', id: 'a', reason: '' })
  expect(pass(3_600_000)).toEqual([])
  step({ kind: 'connected', hasNode: false })
  expect(pass(4_999)).toEqual([])
  expect(pass(1)).toEqual(['end'])
})

const WELL: Health = { isHealthy: true }
const SILENT = { isHealthy: false, isSilent: true, reason: 'nothing listens' } as const

type Step = (input: RunnerInput) => readonly string[]

/** A supervisor with a clock. Effects are told in short, without reports. */
function supervised() {
  let nowMs = 1_000_000
  const supervisor = new Supervisor(nowMs)
  const step: Step = (input) =>
    supervisor.step(input, nowMs).flatMap((effect) => {
      if (effect.kind === 'report') return []
      if ('spec' in effect) return [`${effect.kind} ${effect.spec.id}`]
      return ['id' in effect ? `${effect.kind} ${effect.id}` : effect.kind]
    })
  /** Ticks whenever one is due. */
  const pass = (ms: number) => {
    const endMs = nowMs + ms
    const effects: string[] = []
    while (supervisor.dueMs <= endMs) {
      nowMs = Math.max(supervisor.dueMs, nowMs)
      effects.push(...step({ kind: 'tick' }))
      if (effects.includes('end')) break
    }
    nowMs = endMs
    return effects
  }
  /** One late tick at the end. */
  const skip = (ms: number) => {
    nowMs += ms
    return step({ kind: 'tick' })
  }
  const status = (id: string) => supervisor.statuses.find((status) => status.id === id)
  const up = (only: InstanceSpec) => {
    step({ kind: 'alive' })
    step({ kind: 'run', instances: [only] })
    started(step, only.id)
    probed(step, only.id, WELL)
  }
  return { step, pass, skip, status, up, state: (id: string) => status(id)?.state }
}

function started(step: Step, id: string): void {
  step({ kind: 'started', id, pid: 123, port: 20_001 })
}

function probed(step: Step, id: string, health: Health): readonly string[] {
  return step({ kind: 'probed', id, health })
}

function spec(id: string, changes: Partial<InstanceSpec> = {}): InstanceSpec {
  return {
    id,
    revision: '1',
    command: '/bin/true',
    args: [],
    env: {},
    cwd: '/',
    memoryBytes: 100_000_000,
    startTimeoutMs: 60_000,
    graceMs: 10_000,
    ...changes,
  }
}
