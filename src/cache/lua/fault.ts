/** An error that a script has raised or caused. */
export class ScriptFault extends Error {
  override readonly name = 'ScriptFault'
  /** The error value that `pcall` returns to the script: a message, or any other value. */
  readonly value: unknown
  /** Script line of the error; 0 if it is unknown. */
  readonly line: number

  constructor(value: unknown, line = 0) {
    super(typeof value === 'string' ? value : 'not a string')
    this.value = value
    this.line = line
  }
}

/**
 * An error for exceeding a limit of this implementation, where Redis might have continued. Unless
 * the script catches it, the script's changes are undone.
 */
export class LimitFault extends ScriptFault {}

/** An error for a script that has exhausted its execution budget. `pcall` cannot catch it. */
export class ExhaustionFault extends LimitFault {}
