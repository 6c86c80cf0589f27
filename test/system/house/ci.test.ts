/** The scripts in `.ci`, with `npm`, `docker` and the tools replaced by scripts that do as they are told. */
import { execFile, execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../../..')

const STEPS = ['tools', 'install', 'fetch', 'lint', 'types', 'unused', 'unit', 'slow', 'journeys']

/** What `npm` does for arguments that match the key: it leaves a report, if any, and ends. */
const GREEN = {
  test: { report: report({ passed: 40, skipped: 2 }) },
  '*test:slow': { report: report({ passed: 10 }) },
  '*test:tagged': { report: report({ passed: 5, skipped: 9 }) },
  '*vitest*': { report: report({ passed: 60 }) },
  '*test:containers*': { report: report({ passed: 8 }) },
}

describe('.ci/run', () => {
  test('prints the time of each step, and sums the tests', async () => {
    const { exitCode, summary } = await run(['.ci/run'])
    expect(exitCode).toBe(0)
    expect(summary.map((line) => line.replace(/ +\d+:\d\d/, ''))).toEqual([
      ...STEPS.map((name) => `${name}  ok`),
      'total',
      '55 passed, 0 failed',
    ])
  })

  test('uses the fixed seed, whatever its environment says', async () => {
    const { calls } = await run(['.ci/run'], { env: { SEED: '9', AETHER_TEST_ALL: '1' } })
    expect(calls).toContain('SEED= ALL= test')
  })

  test('runs all steps after a failure, and names every failure', async () => {
    const npm = {
      '*lint': { exitCode: 1 },
      test: { report: report({ passed: 38, failed: 2 }), exitCode: 1 },
    }
    const { exitCode, summary } = await run(['.ci/run'], { npm })
    expect(exitCode).toBe(1)
    expect(summary.slice(-4)).toEqual([
      'FAILED lint: exit code 1',
      'FAILED unit: a.test.ts: failed 1',
      'FAILED unit: a.test.ts: failed 2',
      '53 passed, 3 failed',
    ])
  })

  test('prints the slowest files, and repeats the errors of failed tests', async () => {
    const npm = { '*test:tagged': { report: report({ failed: 1, seconds: 75 }), exitCode: 1 } }
    const { stdout } = await run(['.ci/run'], { npm })
    expect(stdout).toContain('== slowest files\n  1:15  a.test.ts\n  0:01  a.test.ts')
    expect(stdout).toContain('== error in a.test.ts: failed 1\nexpected 503 to be 200')
  })

  test.each([
    ['npm ci fails', { ci: { exitCode: 1 } }, 'install: exit code 1'],
    ['a step hangs', { test: { exitCode: 124 } }, 'unit: reached its time limit'],
    ['a suite leaves no report', { '*test:tagged': {} }, 'journeys: no test ran'],
    ['no test runs', { test: { report: report({}) } }, 'unit: no test ran'],
    [
      'a test file cannot be loaded',
      { test: { report: report({ passed: 1, isBroken: true }), exitCode: 1 } },
      'unit: a.test.ts failed outside of its tests',
    ],
    [
      'a tagged test is skipped',
      { '*test:tagged': { report: report({ passed: 1, skipped: 1, tags: ['ci'] }) } },
      'journeys: a.test.ts: skipped 1 was skipped',
    ],
  ])('fails when %s', async (_case, npm, failure) => {
    const { exitCode, summary } = await run(['.ci/run'], { npm })
    expect(exitCode).toBe(1)
    expect(summary.slice(-2)).toEqual([`FAILED ${failure}`, expect.stringMatching(/, 1 failed$/)])
  })
})

describe('npm run test:all', () => {
  const stepsOf = (summary: string[]) => summary.slice(0, -2).map((line) => line.split(' ')[0])

  test('runs all parts with all rounds, and with another seed each time', async () => {
    const [first, second] = await Promise.all([run(['.ci/all']), run(['.ci/all'])])
    expect(stepsOf(first.summary).join(' ')).toBe(
      'tools compile fetch test-maven-1-untagged test-maven-2-seeded test-sim-seeded rules sim nemesis-control nemesis-repository nemesis-services nemesis-hosts mutants-1 mutants-2 mutants-3 containers',
    )
    expect(first.summary.at(-1)).toBe('188 passed, 0 failed')
    expect(first.calls[1]).toMatch(/^SEED=(\d+) ALL=1 .*--sequence.seed \1 /)
    expect(first.calls[1]).not.toBe(second.calls[1])
  })

  test('lists parts that together run every step', async () => {
    const parts = JSON.parse((await run(['.ci/all', '--parts'])).stdout)
    const steps = []
    for (const part of parts) steps.push(...stepsOf((await run(['.ci/all', part])).summary))
    expect(new Set(steps)).toEqual(new Set(stepsOf((await run(['.ci/all'])).summary)))
  })

  test.each([
    ['all', /mutants -- --changed --shard 1\/3$/],
    ['mutants', /mutants -- --shard 1\/3$/],
  ])('runs unchanged mutants only if their part is named: %s', async (target, call) => {
    expect((await run(['.ci/all', target])).calls).toContainEqual(expect.stringMatching(call))
  })

  test('repeats a test of CI only if it depends on the seed', async () => {
    const { calls } = await run(['.ci/all', 'maven'])
    expect(calls.slice(1)).toEqual([
      expect.stringMatching(/--tags-filter !ci test\/maven\/fixed.long.test.ts$/),
      expect.stringMatching(/!containers test\/maven\/seeded.test.ts$/),
    ])
  })

  test('repeats a test of CI on which other tests depend', async () => {
    const root = temporaryRoot()
    mkdirSync(join(root, 'test/platform'), { recursive: true })
    writeFileSync(join(root, 'test/platform/steps.long.test.ts'), "shuffle: false\ntags: ['ci']")
    const { calls } = await run(['.ci/all', 'platform'], { root })
    expect(calls.slice(1)).toEqual([expect.stringMatching(/!containers \S+steps.long.test.ts$/)])
  })

  test('has a part for every folder with tests', () => {
    const table = /FOLDERS=\((.*?)\)/s.exec(readFileSync(join(ROOT, '.ci/all'), 'utf8'))[1]
    const listed = table.match(/'.*'/g).flatMap((folders) => folders.slice(1, -1).split(' '))
    const isListed = (file) => listed.some((folder) => file.startsWith(`test/${folder}/`))
    expect(globSync('test/**/*.test.ts', { cwd: ROOT }).filter((it) => !isListed(it))).toEqual([])
  })

  test.each([
    ['test/maven', ['test-maven'], / test\/maven\/$/],
    ['./test/system/sim/', ['test-sim', 'sim'], / test\/system\/sim\/$/],
    ['sim', ['test-sim-seeded', 'sim'], / test\/system\/sim\/world.test.ts$/],
    ['mutants-2', ['fetch', 'mutants-2'], / --shard 2\/3$/],
  ])('runs only what belongs to %s', async (target, steps, call) => {
    const { summary, calls } = await run(['.ci/all', target], { env: { SEED: '9' } })
    expect(stepsOf(summary)).toEqual(['tools', 'compile', ...steps])
    expect(calls[1]).toMatch(/^SEED=9 /)
    expect(calls[1]).toMatch(call)
  })

  test('divides the files of a folder between its numbered parts', async () => {
    const root = temporaryRoot()
    mkdirSync(join(root, 'test/system/clients'), { recursive: true })
    for (const name of 'abc') writeFileSync(join(root, `test/system/clients/${name}.test.ts`), '')
    const { summary, calls } = await run(['.ci/all', 'clients'], { root })
    expect(stepsOf(summary).slice(3)).toEqual([
      'test-clients-1-untagged',
      'test-clients-2-untagged',
    ])
    expect(calls.slice(1).map((call) => call.match(/\w\.test\.ts/g))).toEqual([
      ['a.test.ts', 'c.test.ts'],
      ['b.test.ts'],
    ])
  })

  test('runs the heavy tests of the areas that differ from a commit', async () => {
    const root = temporaryRoot()
    cpSync(join(ROOT, 'scripts/testing'), join(root, 'scripts/testing'), { recursive: true })
    const changedSince = (commit) => run(['.ci/all', '--changed', commit], { root })
    expect(await changedSince('nowhere')).toMatchObject({ exitCode: 2 })
    const commit = 'git -c user.name=test -c user.email=test@example.com commit --no-gpg-sign -qm 1'
    execFileSync('sh', ['-ec', `git init -q; git add .; ${commit}`], { cwd: root })
    expect(await changedSince('HEAD')).toMatchObject({ exitCode: 0, calls: [] })

    mkdirSync(join(root, 'src/maven'), { recursive: true })
    writeFileSync(join(root, 'src/maven/new.ts'), '')
    const { exitCode, calls } = await changedSince('HEAD')
    expect(exitCode).toBe(0)
    expect(calls.join('\n').match(/test\/\S+/g)).toEqual(['test/maven/fixed.long.test.ts'])
  })

  test('rejects a second folder instead of ignoring it', async () => {
    const ran = await run(['.ci/all', 'test/maven', 'test/system/sim'])
    expect(ran).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('takes one part') })
  })

  test('rejects a folder that does not exist, and names the parts', async () => {
    const ran = await run(['.ci/all', 'test/mavn'])
    expect(ran).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('maven-3 storage node'),
    })
  })

  test('fails when a test with containers is skipped', async () => {
    const npm = { '*test:containers*': { report: report({ passed: 7, skipped: 1 }) } }
    expect((await run(['.ci/all'], { npm })).summary.at(-1)).toBe('187 passed, 1 failed')
  })

  test.each([
    [['ci'], 0],
    [[], 1],
  ])('treats a skipped test with the tags %j as %i failures', async (tags, exitCode) => {
    const npm = { '*tags-filter*': { report: report({ passed: 1, skipped: 1, tags }) } }
    expect(await run(['.ci/all', 'maven'], { npm })).toMatchObject({ exitCode })
  })

  test('fails when a test is skipped, and resumes with the steps that have not passed', async () => {
    const root = temporaryRoot()
    const npm = { '*world.test.ts': { report: report({ passed: 1, skipped: 1 }) } }
    const first = await run(['.ci/all'], { npm, root, env: { SEED: '7' } })
    expect(first.summary).toContain('FAILED test-sim-seeded: a.test.ts: skipped 1 was skipped')
    const resumed = await run(['.ci/all', '--resume'], { root })
    expect(resumed.calls.slice(first.calls.length)).toEqual([
      expect.stringContaining('compile'),
      expect.stringMatching(/^SEED=7 .*world.test.ts$/),
    ])
    expect(resumed.summary.at(-1)).toBe('188 passed, 0 failed')
  })
})

describe('.ci/with-docker', () => {
  test.each([
    ['reachable', 0, []],
    ['startable', 0, ['started', 'stopped']],
    ['without-layers', 0, ['failed', 'started', 'stopped']],
    ['broken', 1, ['failed', 'failed', 'failed', 'failed']],
  ])('with an engine that is %s', async (engine, exitCode, calls) => {
    const ran = await run(['.ci/with-docker', 'docker', 'version'], { engine })
    expect(ran).toMatchObject({ exitCode, calls })
  })

  test('ends as its command does, and stops the engine', async () => {
    const ran = await run(['.ci/with-docker', 'sh', '-c', 'exit 7'], { engine: 'startable' })
    expect(ran).toMatchObject({ exitCode: 7, calls: ['started', 'stopped'] })
  })

  test.runIf(process.getuid() === 0)('removes the mount that the engine leaves', async () => {
    const script = `engine=$(dirname "\${DOCKER_HOST#unix://}")
      mkdir -p $engine/exec/netns && touch $engine/exec/netns/default
      mount --bind /proc/self/ns/net $engine/exec/netns/default && printf $engine >&2`
    const ran = await run(['.ci/with-docker', 'sh', '-c', script], { engine: 'startable' })
    expect(ran.exitCode, ran.stderr).toBe(0)
    expect(existsSync(ran.stderr)).toBe(false)
  })
})

function temporaryRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'aether-ci-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return root
}

/** `calls` has a line for each call of `npm`, and for each start and end of `dockerd`. */
async function run(
  [command, ...args]: string[],
  { npm = {}, env = {}, engine = 'reachable', root = temporaryRoot() } = {},
) {
  cpSync(join(ROOT, '.ci'), join(root, '.ci'), { recursive: true })
  for (const folder of ['bin', 'test/maven', 'test/system/sim']) {
    mkdirSync(join(root, folder), { recursive: true })
  }
  writeFileSync(join(root, 'test/maven/seeded.test.ts'), "import * as fc from 'fast-check'")
  writeFileSync(join(root, 'test/maven/fixed.long.test.ts'), '')
  writeFileSync(join(root, 'test/system/sim/world.test.ts'), '')
  const script = (name: string, text: string) =>
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const log = join(root, 'calls.log')
  const cases = Object.entries({ ...npm, ...GREEN, ...npm }).map(
    ([pattern, { report, exitCode = 0 }]) => {
      const leave = report ? `echo '${JSON.stringify(report)}' > "$AETHER_TEST_REPORT"; ` : ''
      return `${pattern}) ${leave}exit ${exitCode} ;;`
    },
  )
  script(
    'npm',
    `case "$*" in *test:fetch*) exit ;; esac
    echo "SEED=$SEED ALL=$AETHER_TEST_ALL $*" >> ${log}
    case "$*" in ${cases.join('\n')} esac`,
  )
  script('sudo', 'shift; exec "$@"')
  writeFileSync(join(root, '.ci/install-tools'), '#!/bin/sh\n')
  script('docker', engine === 'reachable' ? 'exit 0' : `[ -e ${root}/engine.up ]`)
  script(
    'dockerd',
    `fail() { echo failed >> ${log}; exit 1; }
    case "${engine} $*" in
      broken*) fail ;;
      *storage-driver=vfs*) ;;
      without-layers*) fail ;;
    esac
    trap 'rm ${root}/engine.up; echo stopped >> ${log}; exit 0' TERM
    echo started >> ${log}
    touch ${root}/engine.up
    while :; do sleep 0.05; done`,
  )
  const PATH = [join(root, 'bin'), dirname(process.execPath), process.env['PATH']].join(delimiter)
  const { exitCode, stdout, stderr } = await new Promise((resolve) => {
    execFile(join(root, command), args, { env: { PATH, ...env } }, (error, stdout, stderr) =>
      resolve({ exitCode: error?.code ?? 0, stdout, stderr }),
    )
  })
  const summary = stdout.split('== summary\n')[1]?.trimEnd().split('\n') ?? []
  const calls = existsSync(log) ? readFileSync(log, 'utf8').trimEnd().split('\n') : []
  return { exitCode, stdout, stderr, summary, calls }
}

/** Of one file, as vitest writes it. */
function report({ passed = 0, failed = 0, skipped = 0, isBroken = false, tags = [], seconds = 1 }) {
  const assertionResults = Object.entries({ passed, failed, skipped }).flatMap(([status, count]) =>
    Array.from({ length: count }, (_, at) => ({
      status,
      fullName: `${status} ${at + 1}`,
      tags,
      failureMessages: status === 'failed' ? ['expected 503 to be 200'] : [],
    })),
  )
  const status = failed > 0 || isBroken ? 'failed' : 'passed'
  return {
    testResults: [
      { name: 'a.test.ts', status, startTime: 0, endTime: seconds * 1_000, assertionResults },
    ],
  }
}
