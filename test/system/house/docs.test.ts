import { spawnSync } from 'node:child_process'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { readSources } from './source.ts'

const ROOT = join(import.meta.dirname, '../../..')
const PAGES = ['README.md', 'CONTRIBUTING.md', ...globSync('docs/**/*.md', { cwd: ROOT })]
const TEXT = PAGES.map((path) => readFileSync(join(ROOT, path), 'utf8')).join('\n')

test('every command of aether in the manual exists, with its flags', async () => {
  const lines = blocks('sh').flatMap((block) => block.match(/^aether .*/gm) ?? [])
  expect(lines.length).toBeGreaterThan(10)
  const { stdout: general } = await aether(['--help'])
  for (const line of new Set(lines)) {
    // What follows two dashes alone is the command line of another program.
    const words = line
      .replace(/\s(?:#|-- ).*/, '')
      .split(/\s+/)
      .slice(1)
    // What follows a subcommand changes nothing about the help.
    const command = words.slice(0, 2).filter((word) => !word.startsWith('--'))
    const { stdout: help } = await aether([...command, '--help'])
    const known = `${help}\n${general}`
    expect(help, line).toMatch(new RegExp(`^Usage: aether ${words[0]}\\b`))
    const flags = words.filter((word) => word.startsWith('--'))
    expect(
      flags.filter((flag) => !known.includes(`${flag} `)),
      line,
    ).toEqual([])
  }
})

test('every script of npm in the manual exists', () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const named = [...TEXT.matchAll(/npm run ([a-z:]+)/g)].map(([, name = '']) => name)
  expect(named.filter((name) => !(name in scripts))).toEqual([])
})

test('no message of the program leads to another one of its name, which npx would get', () => {
  const sources = readSources('src').filter(({ text }) => /npx (--?\w+ )*aether/.test(text))
  expect(sources.map(({ path }) => path)).toEqual([])
})

test.skipIf(spawnSync('systemd-analyze', ['--version']).status !== 0)(
  'systemd accepts the units',
  () => {
    const root = mkdtempSync(join(tmpdir(), 'aether-unit-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const place = (path: string, text: string, mode = 0o644) => {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text, { mode })
    }
    const unit = readFileSync(join(ROOT, 'deploy/aether.service'), 'utf8')
    place('etc/systemd/system/aether.service', unit)
    const others = ['applications.service', 'isolation.socket', 'isolation@.service'].map(
      (name) => `aether-${name}`,
    )
    for (const name of others) {
      place(`etc/systemd/system/${name}`, readFileSync(join(ROOT, 'deploy', name), 'utf8'))
    }
    for (const program of ['sh', 'chown', 'true']) place(`bin/${program}`, '#!/bin/sh\n', 0o755)
    for (const name of ['sysinit', 'basic', 'shutdown', 'network-online', 'multi-user']) {
      place(`etc/systemd/system/${name}.target`, '[Unit]\n')
    }
    const args = ['verify', `--root=${root}`, 'aether.service', ...others]
    const { status, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    expect(unit).toContain('\n[Install]\n')
  },
)

function blocks(language: string): string[] {
  const fenced = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms')
  return [...TEXT.matchAll(fenced)].map(([, text = '']) => text)
}
