import { realpathSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { InterleavingSequencer } from './scripts/testing/order.ts'
import { EarlyErrorReporter, ProgressReporter } from './scripts/testing/progress.ts'
import {
  ALL_TESTS,
  CLUSTER,
  CONTAINERS,
  HEAVY_TIER,
  HOUSE,
  ISOLATED,
  LONG,
  PLATFORM,
  SLOW,
  SLOW_TIER,
  testsIn,
} from './scripts/testing/suites.ts'

type Suite = NonNullable<TestProjectInlineConfiguration['test']>

/** Where `.ci/run` wants the results as JSON, to count them. */
const report = process.env['AETHER_TEST_REPORT']

/** A bare `npm test` prints only its progress, failures and sums, which fit on one screen. */
const reporters = process.env['AETHER_TEST_BRIEF']
  ? ['minimal', new ProgressReporter()]
  : ['default']
// A node rejects unknown variables with this prefix.
delete process.env['AETHER_TEST_BRIEF']

/** On macOS the directory is behind a link, and programs report their real paths. */
process.env['TMPDIR'] = realpathSync(tmpdir())

/** Workers and nodes share what one of them has compiled. */
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/compiled')

/** The heavy files that run alone. */
const ALONE = [
  // It runs `npm test`, which occupies every core.
  'test/system/first-commands/fresh-clone.long.test.ts',
  // Their nodes restart under load, within the time of a client's retries or a build.
  `${CLUSTER}/{deploys,keys,rolling-restart}.test.ts`,
  // Their nodes keep their instances only if they restart within `TAKEOVER_MS` or `LEASE_MS`.
  `${PLATFORM}/{slow-restart,upgrade,visitors}.test.ts`,
]

const MINUTE = 60_000

/**
 * By default, full garbage collections take a fifth of a worker's time, because every 64 MiB of
 * buffers makes V8 mark all loaded modules.
 */
const RARE_COLLECTIONS = [
  '--initial-old-space-size=384',
  '--external-memory-accounted-in-global-limit',
]

const SHARED_PROCESS: Suite = { isolate: false, execArgv: RARE_COLLECTIONS }

/** The suites of `npm test` and `test:slow`. Many tests wait for a process or a disk, so workers exceed cores. */
const QUICK: Suite = {
  testTimeout: MINUTE,
  maxWorkers: 2 * availableParallelism(),
  sequence: { groupOrder: 1 },
}

const HEAVY: Suite = {
  testTimeout: 10 * MINUTE,
  execArgv: RARE_COLLECTIONS,
  setupFiles: ['test/support/fixture/few-partitions.ts'],
}

/** The suites whose files run one at a time, after all other suites. */
const SERIAL: Suite = { maxWorkers: 1, sequence: { groupOrder: 2 } }

export default defineConfig({
  test: {
    // Node runs the source as it is, which takes a third less time than through Vite.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    globalSetup: ['scripts/testing/rebuild.ts'],
    // A test that starts a node does not import the code that it checks.
    forceRerunTriggers: ['src/**', 'lib/slice/**'].map((path) => join(import.meta.dirname, path)),
    coverage: {
      include: ['src/**/*.ts', 'lib/slice/*.js'],
      exclude: ['**/*.d.ts'],
      reporter: ['text-summary', 'html', 'lcovonly'],
      reportOnFailure: true,
    },
    setupFiles: ['test/support/fixture/setup.ts'],
    maxWorkers: availableParallelism(),
    sequence: { sequencer: InterleavingSequencer },
    // Time limits only end tests that hang: they are far above what a busy machine needs.
    expect: { poll: { timeout: 20_000 } },
    hookTimeout: 2 * MINUTE,
    reporters:
      report === undefined
        ? reporters
        : [...reporters, new EarlyErrorReporter(), ['json', { outputFile: report }]],
    tags: [
      { name: 'ci', description: 'A journey: a heavy test that `.ci/run` runs too.' },
      { name: 'full-size', description: 'A heavy file whose nodes have all 1,024 partitions.' },
    ],
    projects: [
      project({
        ...QUICK,
        name: 'unit',
        include: [ALL_TESTS],
        exclude: [...SLOW_TIER, ...HEAVY_TIER],
        // A new process for each file would take longer than most of these tests.
        ...SHARED_PROCESS,
      }),
      project({ ...QUICK, name: 'isolated', include: [ISOLATED] }),
      project({
        ...QUICK,
        name: 'slow',
        include: [SLOW, testsIn(HOUSE)],
        exclude: [LONG],
        ...SHARED_PROCESS,
      }),
      project({
        ...HEAVY,
        name: 'heavy',
        include: HEAVY_TIER,
        exclude: [...ALONE, testsIn(CONTAINERS)],
      }),
      project({ ...HEAVY, ...SERIAL, name: 'serial', include: ALONE }),
      project({
        ...SERIAL,
        name: 'containers',
        include: [testsIn(CONTAINERS)],
        // What removes containers after a crash is a container too, of an image that is not ours.
        env: { TESTCONTAINERS_RYUK_DISABLED: 'true' },
        testTimeout: 2 * MINUTE,
      }),
    ],
  },
})

function project(test: Suite): TestProjectInlineConfiguration {
  return { extends: true, test }
}
