import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Client } from '../../maven/protocol/client.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { deployUntilCut, Ledger } from './load.ts'
import { Random } from './random.ts'

const ROUNDS = rounds(8, 20)
const DEPLOYERS = 16
const ROUND_FILES_MIN = 4
const LOAD_MS_MIN = 50
const LOAD_MS_MAX = 400

const directory = temporaryDirectory()

describe('a node that is killed while many deploy to it', () => {
  it(`has lost nothing that it acknowledged, in ${ROUNDS} rounds on one data directory`, {
    tags: ['ci'],
  }, async () => {
    const random = new Random(SEED)
    const options = { data: join(directory, 'data'), env: { AETHER_REQUEST_LOG: 'false' } }
    const ledger = new Ledger()
    const startsMs: number[] = []
    let known = new Set<string>()
    let roundsCut = 0
    for (let round = 1; round <= ROUNDS; round++) {
      const startMs = performance.now()
      const server = await startServer(options)
      startsMs.push(performance.now() - startMs)
      const client = new Client(server)
      expect(await ledger.halfFiles(client)).toEqual([])
      expect(await ledger.lostFiles(client, (path) => !known.has(path))).toEqual([])
      expect(await ledger.lostVersions(client)).toEqual([])
      known = new Set(ledger.files.keys())

      const load = Array.from({ length: DEPLOYERS }, (_, number) =>
        deployUntilCut(client, ledger, { number, round, random: random.fork() }),
      )
      // On a busy machine the first answers take longer than the time until the kill.
      await expect
        .poll(() => ledger.files.size - known.size, { interval: 5 })
        .toBeGreaterThan(ROUND_FILES_MIN)
      await sleep(LOAD_MS_MIN + random.below(LOAD_MS_MAX - LOAD_MS_MIN))
      await server.kill()
      await Promise.all(load)
      client.close()
      expect(ledger.refused).toEqual([])
      if (ledger.open.size > 0) roundsCut += 1
    }
    const last = await startServer(options)
    const client = new Client(last)
    expect(await ledger.halfFiles(client)).toEqual([])
    expect(await ledger.lostFiles(client, () => true)).toEqual([])
    expect(await ledger.lostVersions(client)).toEqual([])
    client.close()
    await last.stop()

    startsMs.sort((a, b) => a - b)
    const median = startsMs[ROUNDS / 2] ?? 0
    const slowest = startsMs.at(-1) ?? 0
    console.log(
      `${ledger.files.size} files kept; uploads cut in ${roundsCut} of ${ROUNDS} rounds; ` +
        `start after a kill: median ${Math.round(median)} ms, slowest ${Math.round(slowest)} ms`,
    )
    // The test has tested something: the kills came in the middle of the work.
    expect(roundsCut).toBeGreaterThan(ROUNDS / 2)
    expect(ledger.files.size).toBeGreaterThan(ROUNDS * ROUND_FILES_MIN)
  })
})
