/** The scripts in `.ci`, with `npm`, `docker` and the tools replaced by scripts that do as they are told. */
import { execFile } from 'node:child_process'
import {
  cpSync,
  existsSync,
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
    const { calls } = await run(['.ci/run'], { env: { SEED: '9', AETHER_TEST_THOROUGH: '1' } })
    expect(calls).toContain('SEED= THOROUGH= test')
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

const stepsOf = (summary: string[]) => summary.slice(3, -2).map((line) => line.split(' ')[0])

describe('npm run test:all', () => {
  test('runs every test once, with the fixed seed', async () => {
    const env = { SEED: '9', AETHER_TEST_THOROUGH: '1' }
    const { summary, calls } = await run(['.ci/all'], { env })
    expect(stepsOf(summary)).toEqual(['tests', 'sim', 'nemesis', 'containers'])
    expect(summary.at(-1)).toBe('68 passed, 0 failed')
    expect(calls[1]).toMatch(/^SEED= THOROUGH= .* run --project !containers$/)
  })

  test.each(['*vitest*', '*test:containers*'])('fails when %s skips a test', async (command) => {
    const npm = { [command]: { report: report({ passed: 7, skipped: 1 }) } }
    expect((await run(['.ci/all'], { npm })).summary.at(-1)).toMatch(/, 1 failed$/)
  })

  test('rejects a folder, and names the command that takes one', async () => {
    const stderr = expect.stringContaining('npm test -- test/maven --all')
    expect(await run(['.ci/all', 'test/maven'])).toMatchObject({ exitCode: 2, stderr })
  })
})

describe('npm run test:search', () => {
  test('runs all rounds with another seed each time, and prints it after a failure', async () => {
    const npm = { '*mutants*': { exitCode: 1 } }
    const [first, second] = await Promise.all([run(['.ci/search'], { npm }), run(['.ci/search'])])
    const [, seed] = /^SEED=(\d+) THOROUGH=1 .*--sequence.seed \1$/.exec(first.calls[1])
    expect(first.summary).toContain(`SEED=${seed} replays this run`)
    expect(first.calls[1]).not.toBe(second.calls[1])
  })

  test('has a nightly job for each step and shard', async () => {
    const workflow = readFileSync(join(ROOT, '.github/workflows/ci.yml'), 'utf8')
    const calls = []
    for (const job of JSON.parse(/NIGHT: '(.*)'/.exec(workflow)[1]).slice(2)) {
      const [part, SHARD] = job.split(' ')
      calls.push(...(await run(['.ci/search', part], { env: { SEED: '9', SHARD } })).calls)
    }
    const whole = (await run(['.ci/search'], { env: { SEED: '9' } })).calls
    const inThirds = whole.flatMap((call) => [1, 2, 3].map((n) => call.replace('1/1', `${n}/3`)))
    expect(new Set(calls)).toEqual(new Set(inThirds))
  })

  test('rejects an unknown part', async () => {
    expect(await run(['.ci/search', 'maven'])).toMatchObject({ exitCode: 2, calls: [] })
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
  { npm = {}, env = {}, engine = 'reachable' } = {},
) {
  const root = temporaryRoot()
  cpSync(join(ROOT, '.ci'), join(root, '.ci'), { recursive: true })
  mkdirSync(join(root, 'bin'))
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
    echo "SEED=$SEED THOROUGH=$AETHER_TEST_THOROUGH $*" >> ${log}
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
