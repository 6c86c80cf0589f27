import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { COMMAND_HINTS, OPTION_HINTS } from '../../../src/cli/help/hints.ts'
import { usageFailure } from '../../../src/cli/help/usage-failure.ts'
import { commandPath } from '../../../src/cli/input/unused-options.ts'
import { defineProgram } from '../../../src/cli/program.ts'
import { aether, startServer } from '../fixture.ts'

async function errorFor(line: string) {
  // A guess that is taken for a command must not reach a real server.
  const server = await startServer()
  const ran = await aether(line.split(' '), { env: { AETHER_SERVER: server.url } })
  expect([ran.exitCode, server.requests], ran.stderr).toEqual([2, []])
  return ran.stdout + ran.stderr
}

const suggestionsIn = (text: string) =>
  [...text.matchAll(/^ +(?:Did you mean|or): aether (.*)$/gm)].map(([, command]) => command)

/** Parses a printed command, with sample values for its placeholders, but does not run it. */
async function expectAccepted(command: string) {
  const begun = new Error('the action would begin')
  let warnings = ''
  const program = defineProgram({ stderr: { write: (text) => (warnings += text) } }, () => {})
  program.hook('preAction', () => Promise.reject(begun))
  const args = command.replace(/[<{][^ ]*[>}]/g, 'read').split(' ')
  await expect(program.parseAsync(args, { from: 'user' }), command).rejects.toBe(begun)
  expect(warnings, command).toBe('')
}

test.each([
  ['users list', 'users', 'user list'],
  ['users', 'users', 'user list'],
  ['repository ls', 'repository', 'repo list'],
  ['--server http://a tokens list', 'tokens', 'token list --server http://a'],
  ['backups list', 'backups', 'backup list'],
  ['custer stauts', 'custer', 'cluster status'],
  ['download g:a:1', 'download', 'resolve g:a:1'],
  ['push a.jar', 'push', 'deploy a.jar'],
  ['server', 'server', 'start'],
  ['serach a b', 'serach', 'search a b'],
  ['init', 'init', 'cluster init'],
  ['cluster create', 'create', 'cluster init'],
  ['cluster ls', 'ls', 'cluster status'],
  ['repo edit a --offline', 'edit', 'repo set a --offline'],
  ['repo show a', 'show', 'repo status a'],
  ['repo central status', 'central', 'repo status central'],
  ['stage lsit', 'lsit', 'stage list'],
  ['secret create', 'create', 'secret set <name>'],
  ['cache rm a', 'rm', 'cache clear a'],
  ['repo edit --offline', 'edit', 'repo set <name> --offline'],
  ['create user ann', 'create', 'user add ann'],
  ['list-users', 'list-users', 'user list'],
  ['stages run -- mvn deploy', 'stages', 'stage run -- <arguments>'],
  ['repo invalidate-cache central', 'invalidate-cache', 'repo reset central'],
  ['invalidate-cache --repository central', 'invalidate-cache', 'repo reset central'],
  ['repo rebuild-index releases', 'rebuild-index', 'search --reindex'],
  ['repo add-member public a', 'add-member', 'repo set public --add-member a'],
  ['group add-member public a b', 'group', 'repo set public --add-member a,b'],
  ['group remove-member --repository all a b', 'group', 'repo set all --remove-member a,b'],
  ['user add-role ann dev ops', 'add-role', 'user set ann --member-of dev,ops'],
  ['permission add ann read', 'permission', 'grant user:ann read'],
  ['backup /mnt/b --keep 3', '/mnt/b', 'backup create /mnt/b --keep 3'],
  ['backups restore out', 'backups', 'backup restore out'],
  ['backup schedule', 'schedule', 'backup setup <destination>'],
  ['backup out', 'out', 'backup create out'],
  ['backup lsit out', 'lsit', 'backup list out'],
  ['files lsit', 'lsit', 'files list'],
  [
    'cleanup-policy create --repository snapshots --older-than 30d',
    'cleanup-policy',
    'repo set snapshots --dry-run --keep-age 30d',
  ],
  ['retention --repository a --retain 5', 'retention', 'repo set a --dry-run --keep-versions 5'],
  ['user grant bob deploy --repository a', 'grant', 'grant user:bob deploy --repository a'],
  ['move g:a:1 --to b', 'move', 'promote g:a:1 --from <repository> --to b'],
  ['role add dev', 'role', 'grant group:dev <action>'],
  ['group add all --members a,b', 'group', 'repo add all --members a,b'],
  ['anonymous disable', 'anonymous', 'access require-tokens'],
  ['user passwd ann', 'passwd', 'user reset ann'],
  ['user reset-password ann', 'reset-password', 'user reset ann'],
  ['repo add --hosted a', '--hosted', 'repo add a --type hosted'],
  ['repo add a --version-policy MIXED', '--version-policy', 'repo add a --versions any'],
  ['repo add a --remote-url=http://b', '--remote-url', 'repo add a --url http://b'],
  ['repo add a --hosted --write-policy allow', '--hosted', 'repo add a --type hosted'],
  ['logs shop --folow', '--folow', 'logs shop --follow'],
  ['delete g:a -dry-run', '-dry-run', 'delete g:a --dry-run'],
  ['user add ann --role dev', '--role', 'user add ann --member-of dev'],
  ['user set ann --role dev', '--role', 'user set ann --member-of dev'],
  ['grant --user ann read', '--user', 'grant user:ann read'],
  ['-u admin repo list', '-u', 'repo list'],
])('%s names %s and suggests %s', async (guess, word, meant) => {
  const text = await errorFor(guess)
  expect(text).toMatch(new RegExp(`^aether: unknown \\w+ '${word}'$`, 'm'))
  expect(suggestionsIn(text)[0]).toBe(meant)
  await expectAccepted(meant)
})

test.each([
  ['grant list', 'access list'],
  ['ls com/acme', 'search com/acme'],
  ['list users', 'user list'],
  ['delete repo a', 'repo remove a'],
  ['repo create hosted a', 'repo add a --type hosted'],
  ['repo add a https://b/c', 'repo add a --url https://b/c'],
  ['repo create group a b c', 'repo add a --members b,c'],
  ['repo set a --add-member b c', 'repo set a --add-member b,c'],
  ['login https://b', 'login --user <name> --server https://b'],
  ['task list', 'doctor'],
  ['logs', 'logs <blueprint>'],
])('%s, which begins with a command, suggests %s', async (guess, meant) => {
  expect(suggestionsIn(await errorFor(guess))[0]).toBe(meant)
})

test.each([
  ['repo rebuild-metadata releases', 'This step is not needed'],
  ['user reset-password ann', "revokes the user's password and personal tokens"],
  ['user set ann --password a', "revokes the user's password and personal tokens"],
  ['role create dev', 'or: aether grant user:<name> <action>'],
  ['grant alice deploy --repository team-a', 'Did you mean user:alice, or group:alice'],
  ['access revoke alice deploy', 'Did you mean user:alice'],
  ['repo disable a b c', '(without 2 of your arguments)'],
  ['repo set a --foo', 'repo set has no option --foo.\n'],
  ['repo set releases --allow-redeploy', 'delete it first: aether delete'],
  ['logs', 'journalctl -u aether'],
  ['refresh central', 'aether repo reset central'],
  ['--verbose repo list', 'See aether repo list --help'],
  ['repo rename a b', 'aether repo add <new> --members <old>'],
  ['repo frobnicate a b', 'The commands of repo are: add, set,'],
  ['backup restore', 'Example: aether backup restore /mnt/backup'],
  ['users add ann --email a@b', 'user add has no option --email. It has: --member-of'],
])('%s is told "%s"', async (guess, text) => {
  expect(await errorFor(guess)).toContain(text)
})

test.each([
  'asset list com.acme:demo:1.0',
  'files com.acme:demo:1.0',
  'files ls com.acme:demo:1.0',
  'versions com.acme:demo --files',
  'browse com/acme',
])('%s is first told where the files are listed', async (guess) => {
  expect((await errorFor(guess)).split('\n')[1]).toBe(
    '  To list the files of a version: aether versions <group:artifact:version>',
  )
})

test.each([
  ['compact', '', ' --all'],
  ['blobstore compact default', '', ' --all'],
  ['trash empty', '', ' --all'],
  ['trash empty --all', '', ' --all'],
  ['trash purge --all --dry-run', '', ' --all'],
  ['trash empty --repository a', ' --repository a', ' --all --repository a'],
  ['trash rm g:a:1', ' g:a:1', ' g:a:1'],
  ['trash clear --deletion d', ' --deletion d', ' --deletion d'],
])('%s gets a preview, and then a purge of the same items', async (guess, listed, purged) => {
  const commands = [...(await errorFor(guess)).matchAll(/: aether (.*)/g)].map(([, it]) => it)
  expect(commands).toEqual([`trash list${listed}`, `trash purge${purged}`])
})

test.each([
  ['users --help', 0, ['user list']],
  ['repo edit a -h', 0, ['repo set a']],
  ['help users', 2, ['user list']],
])('%s prints the help, and then what was meant', async (guess, exitCode, meant) => {
  const ran = await aether(guess.split(' '))
  expect(ran.stdout + ran.stderr).toMatch(/^Usage: aether.*^aether: unknown command/ms)
  expect([ran.exitCode, suggestionsIn(ran.stderr)]).toEqual([exitCode, meant])
})

test.each(['--help', 'help repo', 'repo help add', 'backup -h', 'trash g:a -h', 'logs a --help'])(
  '%s prints only the help',
  async (words) => {
    expect(await aether(words.split(' '))).toMatchObject({ exitCode: 0, stderr: '' })
  },
)

test.each([
  ['deplo', "unknown command 'deplo' (Did you mean deploy?)"],
  ['logs shop --folow', "unknown option '--folow' (Did you mean --follow?)"],
  ['versions a b', "too many arguments for 'versions'. Expected 1 argument but got 2."],
])('with --json, the message for %s is complete without its lines', async (guess, message) => {
  const { stdout } = await aether([...guess.split(' '), '--json'])
  expect(JSON.parse(stdout).error).toMatchObject({ kind: 'bad-usage', message })
})

test('a verb alone suggests each command that has it', async () => {
  expect(suggestionsIn(await errorFor('restore a'))).toEqual([
    'backup restore a',
    'trash restore a',
  ])
})

test.each([
  'lock',
  'sync',
  'scan',
  'repo rename',
  'user lock',
  'token renew',
  'backup prune',
  'backup check out',
  'constructor',
  'delete g:a --simulate',
  'repo set releases --allow-redeploy',
])('%s gets no suggestion that would do something else', async (guess) => {
  expect(suggestionsIn(await errorFor(guess))).toEqual([])
})

test('a suggestion quotes the arguments, and drops control characters', async () => {
  const { stderr } = await aether(['serach', '$(id) <a>', "b'\u001b[2J"])
  expect(suggestionsIn(stderr)).toEqual([String.raw`search '$(id) <a>' 'b'\'''`])
})

test.each([
  '--token s3cret users list',
  'users list --token=s3cret',
  'user list --tokn s3cret',
  'user add ann --password s3cret',
  'user add ann --password=s3cret',
  'user add ann s3cret',
  'user passwd ann s3cret',
  'login admin s3cret',
  'login -u admin:s3cret',
  'login -ps3cret',
  'login --password --api-key s3cret',
  'signin --link https://a/s3cret',
  'deploy a.jar --password -as3cret',
  'repo set a --password s3cret',
  'repo add --bearer s3cret a',
  'repos add a --header Token:s3cret',
  'repo add a --remote-url https://me:s3cret@b/',
  'repos list --server https://b/?s3cret',
  'secret add db s3cret',
  'webhooks add a https://b/s3cret',
  'custer join a:8090/s3cret',
  'run a.jar --evn DB_PASSWORD=s3cret',
  'stages run -- mvn -Dkey=s3cret',
  `aether_s3cret${'A'.repeat(43)}`,
])('the error for %s repeats no secret', async (guess) => {
  expect(await errorFor(`--json ${guess}`)).not.toContain('s3cret')
})

describe('every hint', () => {
  const program = defineProgram({}, () => {})
  const below = (command) => command.commands.flatMap((child) => [child, ...below(child)])
  const startOf = (note = '') => note.split('\n')[0]
  const linesFor = (code: string, guess: string) =>
    usageFailure({ code, message: '' }, program, guess.split(' ')).lines.join('\n')

  test.each(Object.entries(COMMAND_HINTS))('answers %s', async (guesses, { meant = [], note }) => {
    const printed = new Set<string>()
    for (const guess of guesses.split(', ')) {
      const text = linesFor('commander.unknownCommand', guess)
      expect(text, guess).toContain(startOf(note))
      expect(suggestionsIn(text), guess).toHaveLength(meant.length)
      for (const command of meant) {
        expect(text, guess).toContain(command.replace(/{(.*?)\.*}/g, '<$1>'))
      }
      for (const [, command] of text.matchAll(/: aether (.*)/g)) printed.add(command)
    }
    for (const command of printed) await expectAccepted(command)
  })

  test.each(OPTION_HINTS)('answers %s', async (guesses, { on = '', meant, note = '' }) => {
    const paths = below(program)
      .filter(({ commands }) => commands.length === 0)
      .map(commandPath)
      .filter((path) => path.startsWith(on))
    const printed = new Set<string>()
    for (const guess of guesses.replaceAll('{}', 'sample').split(', ')) {
      const texts = paths
        .values()
        .map((path) => linesFor('commander.unknownOption', `${path} ${guess}`))
      const replacement = ` ${meant?.replace('{}', 'sample')}`
      const text = texts.find((it) =>
        meant === undefined
          ? it.includes(startOf(note))
          : suggestionsIn(it)[0]?.includes(replacement),
      )
      expect(text, guess).toBeDefined()
      for (const [, command] of text.matchAll(/: aether (.*)/g)) printed.add(command)
    }
    for (const command of printed) await expectAccepted(command)
  })
})

test('any words get an answer without the token, whose commands have no unknown word', async () => {
  const vocabulary = `repo repos user users add create list set delete stage trash block group role
    move login logs constructor __proto__ a g:a:1 https://a - -- -u --hosted --url --name --json
    --password --repository --server --members --write-policy --foo=1`.split(/\s+/)
  const words = fc.array(fc.constantFrom('', ...vocabulary), { minLength: 1, maxLength: 6 })
  const errorOf = (args: string[]) => {
    const program = defineProgram({ stdout: { write() {} }, stderr: { write() {} } }, () => {})
    program.hook('preAction', () => Promise.reject(new Error('the action would begin')))
    return program.parseAsync(args, { from: 'user' }).catch((error) => error)
  }
  const property = fc.property(words, async (typed) => {
    const args = ['--token', 's3cret', ...typed]
    const error = await errorOf(args)
    if (error.code === undefined) return
    const failure = usageFailure(
      error,
      defineProgram({}, () => {}),
      args,
    )
    expect(JSON.stringify(failure)).not.toContain('s3cret')
    for (const command of suggestionsIn(failure.lines.join('\n'))) {
      const { code = '' } = await errorOf(command.split(' '))
      expect(code, command).not.toMatch(/unknown|excess|missing/)
    }
  })
  await fc.assert(property, { numRuns: 200 })
})
