/** An error that a script has raised or caused. */
export class ScriptFault extends Error {
  override readonly name = 'ScriptFault'
  /** What `pcall` gives to the script: the message, or any other value. */
  readonly value: unknown
  /** Where it happened; 0 when that is not known. */
  readonly line: number

  constructor(value: unknown, line = 0) {
    super(typeof value === 'string' ? value : 'not a string')
    this.value = value
    this.line = line
  }
}

/** A script has run into a limit that Redis does not have. Unless it catches that, it is undone. */
export class LimitFault extends ScriptFault {}

/** A script has used up what it may, and does not go on, whatever it catches. */
export class ExhaustionFault extends LimitFault {}
