import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { EXAMPLES } from '../../../src/cli/help/examples.ts'
import { GROUPS } from '../../../src/cli/help/groups.ts'
import { examplesOf } from '../../../src/cli/help/help.ts'
import { TOPICS } from '../../../src/cli/help/topics.ts'
import { commandPath } from '../../../src/cli/input/unused-options.ts'
import { defineProgram } from '../../../src/cli/program.ts'
import { aether } from '../fixture.ts'

const PROGRAM = defineProgram({}, () => {})

function visibleBelow(command) {
  const children = command.createHelp().visibleCommands(command)
  return children.filter((it) => it.name() !== 'help').flatMap((it) => [it, ...visibleBelow(it)])
}

const COMMANDS = visibleBelow(PROGRAM)

describe('aether --help', () => {
  test('has each command in one group', () => {
    const names = COMMANDS.filter((it) => it.parent === PROGRAM).map((it) => it.name())
    expect(names).toEqual(Object.values(GROUPS).flatMap(Object.keys))
  })

  test('shows the repository first, and each command on one line', async () => {
    const { stdout } = await aether(['--help'])
    const headings = Object.keys(GROUPS).map((heading) => `${heading}:`)
    expect(stdout.match(/^[A-Z][\w ]+:$/gm)).toEqual(['Options:', ...headings, 'Get started:'])
    expect(stdout.indexOf('  deploy')).toBeLessThan(stdout.indexOf('  salvage'))
    for (const [name, summary] of Object.values(GROUPS).flatMap(Object.entries)) {
      expect(stdout).toMatch(new RegExp(`^  ${name} +${RegExp.escape(summary)}$`, 'm'))
    }
  })
})

test('every option has a description', () => {
  const bare = COMMANDS.flatMap((command) =>
    command.options
      .filter((it) => !it.description)
      .map((it) => `${commandPath(command)} ${it.long}`),
  )
  expect(bare).toEqual([])
})

describe('examples', () => {
  test('exist for every command', () => {
    const lacking = COMMANDS.filter((it) => examplesOf(it).length === 0).map(commandPath)
    expect(lacking).toEqual(Object.keys(TOPICS))
  })

  test('are shown by their command, and the first of them by its parent', async () => {
    const own = await aether(['repo', 'add', '--help'])
    expect(own.stdout).toContain('Examples:\n  aether repo add central\n  aether repo add libs')
    const parent = await aether(['help', 'repo'])
    expect(parent.stdout).toContain('Examples:\n  aether repo add central\n  aether repo list\n')
  })

  test('are accepted without a warning', async () => {
    const begun = new Error('the action would begin')
    for (const example of EXAMPLES) {
      let written = ''
      const program = defineProgram({ stderr: { write: (text) => (written += text) } }, () => {})
      program.hook('preAction', () => Promise.reject(begun))
      const words = example.replace(/ >.*/, '').match(/'[^']*'|"[^"]*"|\S+/g)
      const args = words.slice(1).map((word) => word.replace(/^['"]|['"]$/g, ''))
      await expect(program.parseAsync(args, { from: 'user' }), example).rejects.toBe(begun)
      expect(written, example).toBe('')
    }
  })
})

test.each([
  ['environment', 'AETHER_TOKEN'],
  ['exit-codes', 'bad usage'],
])('aether help %s explains them', async (topic, text) => {
  const ran = await aether(['help', topic])
  expect(ran).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(text) })
  expect(await aether([topic])).toEqual(ran)
})

describe('completion', () => {
  test.each([
    [[], 'sta', ['start', 'status', 'stage']],
    [['--server', 'https://a'], 'dep', ['deploy']],
    [['trash'], 'p', ['purge']],
    [['stage', 'run'], '--ho', ['--hold']],
    [['versions'], '--j', ['--json']],
    [['setup'], 'gr', ['gradle', 'gradle-kotlin']],
    [['grant', '--group', 'com.acme', 'user:ann'], 'de', ['deploy', 'delete']],
    [['deploy', '--pom'], '', []],
    [['stage', 'run', '--', 'mvn'], '--h', []],
  ])('after %j completes "%s"', async (before, word, expected) => {
    const { stdout } = await aether(['complete', `--word=${word}`, '--', ...before])
    expect(stdout.match(/^[^\t\n]+/gm) ?? []).toEqual(expected)
  })

  test('works in bash', () => {
    const script = `
      aether() { "$NODE" "$LAUNCHER" "$@"; }
      eval "$(aether completion bash)"
      COMP_WORDS=(aether cluster in) COMP_CWORD=2
      _aether aether in cluster
      echo "\${COMPREPLY[*]}"`
    const LAUNCHER = new URL('../../../bin/aether.mjs', import.meta.url).pathname
    const env = { ...process.env, NODE: process.execPath, LAUNCHER }
    expect(execFileSync('bash', ['-c', script], { env, encoding: 'utf8' })).toBe('init invite\n')
  })
})

test('a command has the same help when only its own group is defined', () => {
  for (const command of PROGRAM.commands) {
    const { commands } = defineProgram({}, () => {}, command.name())
    const alone = commands.find((each) => each.name() === command.name())
    expect(alone.helpInformation()).toBe(command.helpInformation())
    expect(examplesOf(alone)).toEqual(examplesOf(command))
  }
})
