import type { Reporter, TestModule, TestSpecification } from 'vitest/node'

/** Often enough to show that tests run, and rarely enough for a run to fit on one screen. */
const INTERVAL_MS = 10_000

/** Prints how many files have run, in plain lines that suit a terminal and a log. */
export class ProgressReporter implements Reporter {
  #finished = 0
  #failed = 0
  #timer: NodeJS.Timeout | undefined

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#finished = 0
    this.#failed = 0
    const print = () => {
      const failures = this.#failed === 0 ? '' : `, ${this.#failed} with failures`
      process.stdout.write(` ${this.#finished} of ${files.length} files done${failures}\n`)
    }
    print()
    this.#timer = setInterval(print, INTERVAL_MS).unref()
  }

  onTestModuleEnd(file: TestModule): void {
    this.#finished += 1
    if (!file.ok()) this.#failed += 1
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer)
  }
}

/** Prints a file's errors when it ends. Other reporters wait until all files have run. */
export class EarlyErrorReporter implements Reporter {
  onTestModuleEnd(file: TestModule): void {
    const errors = [
      ...[file, ...file.children.allSuites()].flatMap((suite) => suite.errors()),
      ...[...file.children.allTests('failed')].flatMap((test) => test.result().errors ?? []),
    ]
    for (const { stack, message, diff = '' } of errors) {
      process.stdout.write(`== error in ${file.relativeModuleId}\n${stack ?? message}\n${diff}\n`)
    }
  }
}
