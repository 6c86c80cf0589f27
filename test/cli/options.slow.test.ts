/** Walks all commands and their options: none is accepted and then silently ignored. */
import { describe, expect, test } from 'vitest'
import { repositoryArity, usesServer } from '../../src/cli/input/global-options.ts'
import { commandPath } from '../../src/cli/input/unused-options.ts'
import { defineProgram } from '../../src/cli/program.ts'
import { readSources } from '../system/house/source.ts'
import { aether, problem, startServer, temporaryDirectory, writeJar } from './fixture.ts'

const PROGRAM = defineProgram({}, () => {})
const COMMANDS = below(PROGRAM)

/** Values that the parsers of mandatory options and arguments take. */
const VALUES = { '--without': 'n2', instances: '1' }

function below(command) {
  const all = command.commands.flatMap((child) => [child, ...below(child)])
  return command === PROGRAM ? all.filter((it) => it._actionHandler) : all
}

/** What a command line writes to stderr before its action begins. */
async function warningsOf(command, more: readonly string[]): Promise<string> {
  let written = ''
  const program = defineProgram({ stderr: { write: (text) => (written += text) } }, () => {})
  const begun = new Error('the action would begin')
  program.hook('preAction', () => Promise.reject(begun))
  const required = command.registeredArguments
    .filter((it) => it.required)
    .map((it) => it.argChoices?.[0] ?? VALUES[it.name()] ?? 'a')
  const mandatory = command.options
    .filter((it) => it.mandatory)
    .flatMap(({ long }) => [long, VALUES[long] ?? 'a'])
  const args = [...commandPath(command).split(' '), ...mandatory, ...more, ...required]
  await expect(program.parseAsync(args, { from: 'user' }), args.join(' ')).rejects.toBe(begun)
  return written
}

test('no command declares an option that the global one of that name would swallow', () => {
  const global = PROGRAM.options.map(({ long }) => long).filter((long) => long !== '--repository')
  const hidden = COMMANDS.flatMap((command) =>
    command.options.filter(({ long }) => global.includes(long)).map(() => commandPath(command)),
  )
  expect(hidden).toEqual([])
})

test('the source reads each option that a command declares', () => {
  const code = [...readSources('src/cli'), ...readSources('src/node')]
    .map(({ text }) => text.replace(/\/\*.*?\*\/|\/\/.*?$|'(?:[^'\\\n]|\\.)*'/gms, ''))
    .join('\n')
  // These pass all their options on as a repository's settings, and the server refuses unknown ones.
  const own = COMMANDS.filter((command) => !/^repo (add|set)$/.test(commandPath(command)))
  const unread = own.flatMap((command) =>
    command.options
      .filter((option) => !new RegExp(`\\b${option.attributeName()}\\b`).test(code))
      .map(({ long }) => `${commandPath(command)} ${long}`),
  )
  expect(unread).toEqual([])
})

test('each command uses the global options, or warns of them', async () => {
  for (const command of COMMANDS) {
    const name = commandPath(command)
    const given = ['--repository', 'a', '--repository', 'b', '--server', 'http://a', '--token', 't']
    const expected = [
      repositoryArity(command) === 'none' && `--repository has no effect on aether ${name}`,
      !usesServer(command) && `--server has no effect on aether ${name}`,
      !usesServer(command) && `--token has no effect on aether ${name}`,
      repositoryArity(command) === 'one' &&
        `aether ${name} accepts --repository only once; the last value is used`,
    ]
    const lines = expected.filter(Boolean).map((text) => `aether: warning: ${text}\n`)
    expect(await warningsOf(command, given)).toBe(lines.join(''))
  }
})

test('an option that is given twice is collected, or gets a warning', async () => {
  const named = (name) => COMMANDS.find((command) => commandPath(command) === name)
  const twice = (flag, first = 'a', second = 'b') => [flag, first, flag, second]
  expect(await warningsOf(named('webhook add'), twice('--event', 'deploy', 'delete'))).toContain(
    'accepts --event only once; the last value is used',
  )
  expect(await warningsOf(named('deploy'), twice('--classifier'))).toContain(
    '--classifier only once',
  )
  expect(await warningsOf(named('deploy'), twice('--classifier', 'a', 'a'))).toBe('')
  expect(await warningsOf(named('token create'), twice('--group'))).toBe('')
})

describe('--repository reaches the server', () => {
  test.each([
    'access check user:a read',
    'access revoke user:a read',
    'audit',
    'delete g:a:1',
    'deploy a.jar --group g --artifact a --version 1',
    'grant user:a read',
    'resolve g:a:1',
    'search words',
    'token create ci --role deploy',
    'trash list',
    'trash purge g:a:1',
    'trash restore g:a:1',
    'trust add ci --issuer https://ci.example.com --claim project_path=a/b --role deploy',
    'usage',
    'versions g:a',
    'webhook add hook http://127.0.0.1/',
    'why g:a:1',
  ])('with aether %s', async (line) => {
    const server = await startServer((request, response) => {
      if (!request.url.startsWith('/api/')) return undefined
      request.on('end', () => problem(response, 400, 'Refused', 'This server only listens.'))
      return true
    })
    const cwd = temporaryDirectory()
    await writeJar(cwd, 'a.jar', { 'a.txt': 'a' })
    await aether([...line.split(' '), '--repository', 'chosen', '--server', server.url], { cwd })
    expect(server.requests.map((it) => `${it.line} ${it.body}`).join('\n')).toContain('chosen')
  })
})

test.each([
  ['block --repository a', '--repository has no effect on the list of blocks'],
  ['infra install cache --repository a', '--repository has no effect on a service that comes'],
  ['search --reindex --repository a', '--repository has no effect on --reindex'],
  [
    'access check user:a read releases/g --repository a',
    '--repository a has no effect when combined with',
  ],
  [
    'access check user:a read com.acme --group org.lib',
    '--group org.lib has no effect when combined with com.acme',
  ],
])('aether %s warns of the option that this use leaves out', async (line, warning) => {
  const server = await startServer((request, response) => {
    request.on('end', () => problem(response, 400, 'Refused', 'This server only listens.'))
    return true
  })
  expect((await aether([...line.split(' '), '--server', server.url])).stderr).toContain(warning)
})
