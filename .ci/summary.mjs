// Prints the slowest files, the errors of failed tests, each step's time, every failure, and last
// `N passed, N failed`. It exits with 1 after a failure, and also when the run was interrupted.
// The argument is a directory with the list of steps and their reports in vitest's JSON.
import { existsSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'

/** Steps that prove nothing unless tests have run. */
const TEST_STEPS = ['unit', 'slow', 'journeys', 'tests', 'containers']

/** The exit code of `timeout` when the limit was reached. */
const TIMED_OUT = 124

/** Enough to show where a run spends its time, on one screen. */
const SLOWEST_FILES = 20

/** An error may contain a whole build log, whose cause is usually at its start or its end. */
const ERROR_LINES_MAX = 60

const [directory] = process.argv.slice(2)
const steps = readFileSync(join(directory, 'steps'), 'utf8')
  .split('\n')
  .filter(Boolean)
  .map(readStep)

summarize()

function summarize() {
  const failures = steps.flatMap((step) => step.failures.map((text) => `${step.name}: ${text}`))
  const files = steps.flatMap((step) => step.files)
  printSlowest(files)
  printErrors(files)
  print('\n== summary')
  for (const { name, seconds, failures } of steps) {
    print(`${name.padEnd(28)}${duration(seconds)}  ${failures.length === 0 ? 'ok' : 'FAILED'}`)
  }
  print(`${'total'.padEnd(28)}${duration(sum('seconds'))}`)
  for (const failure of failures) print(`FAILED ${failure}`)
  if (failures.length > 0 && process.env.SEED) {
    print(`SEED=${process.env.SEED} replays this run`)
  }
  print(`${sum('passed')} passed, ${failures.length} failed`)
  process.exitCode = failures.length === 0 ? 0 : 1
}

function printSlowest(files) {
  const timed = files.map(({ name, startTime, endTime }) => {
    return { name, seconds: Math.round((endTime - startTime) / 1_000) }
  })
  print('\n== slowest files')
  for (const { name, seconds } of timed
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, SLOWEST_FILES)) {
    print(`${duration(seconds)}  ${relative('.', name)}`)
  }
}

/** Repeats the errors at the end of the output, which is the part that a CI service shows. */
function printErrors(files) {
  for (const { name, message, assertionResults } of files) {
    if (message) print(`\n== error in ${relative('.', name)}\n${shortened(message)}`)
    for (const test of assertionResults.filter(({ status }) => status === 'failed')) {
      print(`\n== error in ${relative('.', name)}: ${test.fullName}`)
      for (const error of test.failureMessages) print(shortened(error))
    }
  }
}

function shortened(error) {
  const lines = error.split('\n')
  if (lines.length <= ERROR_LINES_MAX) return error
  const half = ERROR_LINES_MAX / 2
  return [...lines.slice(0, half), '...', ...lines.slice(-half)].join('\n')
}

function readStep(line) {
  const [name, status, seconds] = line.split(' ')
  const path = join(directory, `${name}.json`)
  const files = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).testResults : []
  const tests = files.flatMap((file) => file.assertionResults)
  const passed = tests.filter((test) => test.status === 'passed').length
  const failures = files.flatMap((file) => failuresIn(file, name))
  if (failures.length === 0) {
    if (Number(status) === TIMED_OUT) failures.push('reached its time limit')
    else if (status !== '0') failures.push(`exit code ${status}`)
    else if (passed === 0 && TEST_STEPS.includes(name)) failures.push('no test ran')
  }
  return { name, seconds: Number(seconds), passed, failures, files }
}

function failuresIn({ name, status, assertionResults }, step) {
  const file = relative('.', name)
  const failed = assertionResults.filter((test) => test.status === 'failed')
  if (status === 'failed' && failed.length === 0) return [`${file} failed outside of its tests`]
  const skipped = assertionResults.filter((it) => it.status === 'skipped' && isRequired(it, step))
  return [
    ...failed.map((test) => `${file}: ${test.fullName}`),
    ...skipped.map((test) => `${file}: ${test.fullName} was skipped`),
  ]
}

/** Reports whether the step selects the test and installs its tools, so that it must run. */
function isRequired(test, step) {
  if (step === 'journeys') return test.tags?.includes('ci') === true
  return step === 'tests' || step === 'containers'
}

function sum(field) {
  return steps.reduce((total, step) => total + step[field], 0)
}

function duration(seconds) {
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`.padStart(6)
}

function print(line) {
  process.stdout.write(`${line}\n`)
}
