/** Encryption begins, and its key and the cluster's secret change, while builds deploy. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { aether } from '../../../cli/fixture.ts'
import { searchFiles } from '../../../support/fixture/disk-search.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Random } from '../../sim/random.ts'
import type { Arena } from '../arena.ts'
import { RepositoryLoad } from '../repository-load.ts'
import { judgeRepository } from '../repository-verdict.ts'
import { type Trial, trial } from './trial.ts'

const NODES = ['n1', 'n2', 'n3']
const SLOW = { timeout: 60_000, interval: 200 }
const SETTLED = { waitingFor: [], withPreviousKey: [] }
const ON = {
  encryption: { keyId: expect.any(String), ...SETTLED },
  secret: { waitingFor: [], withPreviousSecret: [] },
}

/** The command line and the settings of the nodes, as an operator has them. */
function operatorOf(arena: Arena) {
  const directory = temporaryDirectory()
  const { Authorization = '' } = arena.cluster.credentials
  const access = ['--server', arena.node('n1').origin, '--token', Authorization.slice(7)]
  const run = async (command: string, stdin?: string) => {
    const { exitCode, stdout, stderr } = await aether([...command.split(' '), ...access], { stdin })
    expect(exitCode, stderr).toBe(0)
    return stdout
  }
  const keys = async () => JSON.parse(await run('cluster status --json')).keys
  return {
    run,
    keys,
    status: () => expect.poll(keys, SLOW),
    /** A file with a key, as a value in TOML. */
    keyFile(name: string) {
      writeFileSync(join(directory, name), name.repeat(32), { mode: 0o600 })
      return JSON.stringify(join(directory, name))
    },
    configure(ids: readonly string[], change: (text: string) => string) {
      for (const { config } of ids.map((id) => arena.node(id))) {
        writeFileSync(config, change(readFileSync(config, 'utf8')))
      }
    },
  }
}

async function underDeploys(arena: Arena, work: () => Promise<void>): Promise<void> {
  const load = new RepositoryLoad({
    random: new Random(1),
    builders: 2,
    readers: 1,
    nodes: () => arena.nodes(),
    credentials: () => arena.cluster.credentials,
  })
  void load.start()
  try {
    await work()
  } finally {
    await load.stop()
    load.close()
  }
  expect([...load.faults, ...load.givenUp]).toEqual([])
  const { faults, files } = await judgeRepository(load.ledger, load.client, arena.nodes())
  expect(faults).toEqual([])
  expect(files).toBeGreaterThan(10)
}

test('encryption waits until all nodes have the key, and then leaves no clear text on any disk', async () => {
  const scenario = async ({ arena, commits }: Trial) => {
    const { run, keys, status, keyFile, configure } = operatorOf(arena)
    const withKey = (text: string) => `encryption_key_file = ${keyFile('first')}\n${text}`
    const restart = async (id: string, meanwhile = () => {}) => {
      await arena.node(id).stop()
      meanwhile()
      await arena.start([id])
      await commits(20)
    }
    await underDeploys(arena, async () => {
      await run('secret set early', 'stored without a key')
      configure(['n1', 'n2'], withKey)
      for (const id of ['n1', 'n2']) await restart(id)
      await status().toMatchObject({
        encryption: { nextKeyId: expect.any(String), waitingFor: [{ node: 'n3' }] },
      })
      expect((await keys()).encryption.keyId).toBeUndefined()
      configure(['n3'], withKey)
      await restart('n3', () => {
        expect(searchFiles(arena.node('n3').data, ['stored without a key'])).not.toEqual([])
      })
      await status().toEqual(ON)
      await run('secret set late', 'stored with a key')
      for (const id of NODES) {
        await restart(id, () => {
          const texts = ['stored without a key', 'stored with a key']
          expect(searchFiles(arena.node(id).data, texts)).toEqual([])
        })
      }
    })
  }
  await trial(NODES, scenario, { host: '127.0.0.1' })
})

test('two rolling restarts change the key and the secret, and no deploy fails', async () => {
  await trial(NODES, async ({ arena }) => {
    const { run, keys, status, keyFile, configure } = operatorOf(arena)
    await underDeploys(arena, async () => {
      configure(NODES, (text) => `encryption_key_file = ${keyFile('first')}\n${text}`)
      await run('cluster rolling-restart')
      await status().toEqual(ON)
      const before = (await keys()).encryption.keyId
      await run('secret set db', 'a password')

      configure(NODES, (text) =>
        `encryption_key_file = ${keyFile('second')}\nprevious_${text}`.replace(
          'secret_file = ',
          `secret_file = ${keyFile('secret')}\nprevious_secret_file = `,
        ),
      )
      await run('cluster rolling-restart')
      await status().toEqual({
        encryption: { ...ON.encryption, withPreviousKey: NODES },
        secret: { waitingFor: [], withPreviousSecret: NODES },
      })

      configure(NODES, (text) => text.replace(/^previous_.*\n/gm, ''))
      await run('cluster rolling-restart')
      await status().toEqual(ON)
      expect((await keys()).encryption.keyId).not.toBe(before)
      expect(await run('secret list')).toContain('db')
    })
  })
})

test('a node that joins without the key stops and says why, and takes part once it has it', async () => {
  await trial(['n1'], async ({ arena }) => {
    const { run, status, keyFile, configure } = operatorOf(arena)
    const withKey = (text: string) => `encryption_key_file = ${keyFile('first')}\n${text}`
    configure(['n1'], withKey)
    await arena.node('n1').stop()
    await arena.start(['n1'])
    await status().toEqual(ON)
    const joiner = await arena.cluster.prepareJoiner('n2')
    await joiner.start()
    const ended = joiner.ends()
    const waiting = async () => JSON.parse(await run('cluster status --json')).waiting
    await expect.poll(waiting, SLOW).toMatchObject([{ id: 'n2' }])
    await run('cluster add n2')
    expect((await ended).code).toBe(2)
    expect(joiner.logTail()).toContain('encryption_key_file')
    configure(['n2'], withKey)
    arena.members = ['n1', 'n2']
    await arena.start(['n2'])
    await status().toEqual(ON)
  })
})
