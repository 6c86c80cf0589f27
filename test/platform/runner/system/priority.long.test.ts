/** When instances yield to their node, as the kernel has it. */
import { existsSync, readFileSync } from 'node:fs'
import { aroundEach, expect, test } from 'vitest'
import { connectNode, SERVER, script, withCleanups } from '../fixture.ts'

aroundEach(withCleanups)

/** Keeps all cores busy between two signals. */
const HOG = `const { Worker } = require('worker_threads')
  let workers = []
  process.on('SIGUSR2', () => {
    const before = workers
    workers = before.length > 0 ? [] : require('os').cpus().map(() => new Worker('for (;;);', { eval: true }))
    for (const worker of before) worker.terminate()
  });`

function isYielding(pid: number): boolean {
  const group = /^0::(.*\/aether-.*)$/m.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.[1]
  const weight = `/sys/fs/cgroup${group}/cpu.weight`
  if (existsSync(weight)) return Number(readFileSync(weight, 'utf8')) < 100
  return !readFileSync(`/proc/${pid}/autogroup`, 'utf8').includes('nice 0')
}

// Elsewhere they always yield.
test.runIf(existsSync('/proc/self/autogroup'))(
  'instances yield while they start and while they are busy, and not in between',
  async () => {
    const { runner, until } = await connectNode()
    runner.run([script('a.hog.1', HOG + SERVER), script('a.idle.1', SERVER)])
    const { pid: hog = 0 } = await until('a.hog.1', { state: 'healthy' })
    const { pid: idle = 0 } = await until('a.idle.1', { state: 'healthy' })
    const yielding = () => expect.poll(() => [hog, idle].map(isYielding), { timeout: 60_000 })
    await yielding().toEqual([true, true])
    await yielding().toEqual([false, false])
    process.kill(hog, 'SIGUSR2')
    await yielding().toEqual([true, true])
    process.kill(hog, 'SIGUSR2')
    await yielding().toEqual([false, false])
  },
)
