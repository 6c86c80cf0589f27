import { defineConfig } from 'vitest/config'

/** Where `.ci/run` wants the results as JSON, to count them. */
const report = process.env['AETHER_TEST_REPORT']

/** Far above what anything waited for needs, so that a busy machine fails no test. */
const expect = { poll: { timeout: 20_000 } }

/** Proofs that take many seconds: simulations, exhaustive models, and nodes as processes of their own. */
const LONG = 'test/**/*.long.test.ts'

export default defineConfig({
  test: {
    // One core less if absent, which is half of two.
    maxWorkers: '100%',
    reporters: report === undefined ? ['default'] : ['default', ['json', { outputFile: report }]],
    tags: [{ name: 'ci', description: 'A test outside of `npm test` that `.ci/run` runs too.' }],
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [
            'test/clients/**',
            'test/containers/**',
            'test/bench/**',
            'test/nemesis/scenario/**',
            'test/platform/cluster/**',
            LONG,
          ],
          testTimeout: 60_000,
          hookTimeout: 60_000,
          expect,
        },
      },
      {
        extends: true,
        test: {
          name: 'long',
          include: [LONG],
          testTimeout: 300_000,
          hookTimeout: 60_000,
          expect,
        },
      },
      {
        extends: true,
        test: {
          name: 'clients',
          include: ['test/clients/**/*.test.ts'],
          testTimeout: 600_000,
          hookTimeout: 120_000,
          expect,
          fileParallelism: false,
        },
      },
      {
        extends: true,
        test: {
          name: 'cluster',
          include: ['test/nemesis/scenario/**/*.test.ts'],
          testTimeout: 300_000,
          hookTimeout: 120_000,
          expect,
          fileParallelism: false,
        },
      },
      {
        extends: true,
        test: {
          name: 'platform',
          include: ['test/platform/cluster/**/*.test.ts'],
          testTimeout: 600_000,
          hookTimeout: 120_000,
          expect,
          fileParallelism: false,
        },
      },
      {
        extends: true,
        test: {
          name: 'containers',
          include: ['test/containers/**/*.test.ts'],
          // What removes containers after a crash is a container too, of an image that is not ours.
          env: { TESTCONTAINERS_RYUK_DISABLED: 'true' },
          testTimeout: 120_000,
          hookTimeout: 120_000,
          expect,
          fileParallelism: false,
        },
      },
    ],
  },
})
