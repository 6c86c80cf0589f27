import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import type { CliEnvironment } from '../client/session.ts'

/** Asks a question whose answer is no by default, and without a terminal. */
export async function askYesNo(question: string, environment: CliEnvironment): Promise<boolean> {
  if (environment.stdin.isTTY !== true) return false
  return /^y(es)?$/i.test((await askLine(`${question} [y/N] `, environment)).trim())
}

/**
 * Reads one line from stdin; empty when that ends before. The question is shown on a terminal
 * only, and a secret answer not at all.
 */
export async function askLine(
  question: string,
  { stdin, stderr }: CliEnvironment,
  { isSecret = false } = {},
): Promise<string> {
  const isTerminal = stdin.isTTY === true
  if (isTerminal) stderr.write(question)
  // With `terminal` readline takes over the echo, which then goes nowhere.
  const isHidden = isTerminal && isSecret
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: stdin, output: silent, terminal: isHidden })
  try {
    for await (const line of lines) return line
    return ''
  } finally {
    lines.close()
    if (isHidden) stderr.write('\n')
  }
}
