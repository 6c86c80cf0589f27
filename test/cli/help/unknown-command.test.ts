import { expect, test } from 'vitest'
import { aether, startServer } from '../fixture.ts'

async function suggestionFor(words: string) {
  // A guess that is taken for a command must not reach a real server.
  const env = { AETHER_SERVER: (await startServer()).url }
  const { exitCode, stderr } = await aether(words.split(' '), { env })
  expect({ exitCode, stderr }).toEqual({
    exitCode: 2,
    stderr: expect.stringContaining('unknown command'),
  })
  return /\(Did you mean (.*)\?\)/.exec(stderr)?.[1]
}

test.each([
  ['download', 'resolve'],
  ['push', 'deploy'],
  ['server', 'start'],
  ['repositories', 'repo'],
  ['users', 'user'],
  ['log', 'logs'],
  ['serach', 'search'],
  ['stauts', 'status'],
  ['init', 'cluster init'],
  ['cluster create', 'cluster init'],
  ['cluster ls', 'cluster status'],
  ['repo edit', 'repo set'],
  ['repo get', 'repo status'],
  ['repo lsit', 'repo list'],
  ['secret create', 'secret set'],
  ['cache rm', 'cache clear'],
  ['trash rm', 'trash purge'],
  ['trash rm com.acme:app:1', 'trash purge'],
  ['trash empty --all', 'trash purge'],
])('%s suggests %s', async (guess, meant) => {
  expect(await suggestionFor(guess)).toBe(meant)
})

test('create suggests the commands that create something', async () => {
  expect(await suggestionFor('create')).toMatch(/token create, .*repo add/)
})

test.each(['lock', 'sync', 'scan', 'repo rename', 'user lock', 'token renew', 'constructor'])(
  '%s gets no suggestion that is only spelt similarly',
  async (guess) => {
    expect(await suggestionFor(guess)).toBeUndefined()
  },
)
