import { expect, test } from 'vitest'
import { aether, startServer } from '../fixture.ts'

test.each([
  ['serve', 'start'],
  ['publish', 'deploy'],
  ['upload', 'deploy'],
  ['rm', 'delete'],
  ['repo create', 'repo add'],
  ['repo ls', 'repo list'],
  ['repo rm', 'repo remove'],
  ['repo delete', 'repo remove'],
  ['user create', 'user add'],
  ['token ls', 'token list'],
  ['token rm', 'token revoke'],
  ['stage create', 'stage open'],
  ['blueprint rm', 'blueprint delete'],
])('%s is %s', async (guess, command) => {
  const help = (words: string) => aether([...words.split(' '), '--help'])
  const guessed = await help(guess)
  expect(guessed.stdout).toContain(`Usage: aether ${command}|`)
  expect(guessed).toEqual(await help(command))
})

test('ls sends the requests of repo list, with the global options', async () => {
  const [one, other] = [await startServer(), await startServer()]
  const guessed = await aether(['--json', 'ls', '--server', one.url])
  const listed = await aether(['--json', 'repo', 'list', '--server', other.url])
  expect(one.requests).not.toEqual([])
  expect(one.requests.map(({ line }) => line)).toEqual(other.requests.map(({ line }) => line))
  expect(guessed.exitCode).toBe(listed.exitCode)
  expect(JSON.parse(guessed.stdout)).toHaveProperty('error')
})
