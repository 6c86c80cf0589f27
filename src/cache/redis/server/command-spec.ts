/** A command of the table, run for a `Client`. */
export type CommandSpec<Client> = {
  /** How many arguments it takes with its name; negative: at least so many. */
  readonly arity: number
  /**
   * Where its keys are: the first, the last (negative: from the end), and the distance between
   * them.
   */
  readonly keys?: readonly [first: number, last: number, step: number]
  readonly isWrite?: true
  /** For clients that have not authenticated themselves too. */
  readonly isOpen?: true
  /** Needs no cache. */
  readonly isLocal?: true
  /** Concerns all databases. */
  readonly isForAll?: true
  /** Only for other processes of the caches. */
  readonly isPeerOnly?: true
  /** Scripts may use it, though it names no keys. */
  readonly isForScripts?: true
  /** Runs at once, also between MULTI and EXEC. */
  readonly isImmediate?: true
  /**
   * The request that is sent to the other processes first, if any. Their answers are in
   * `peerAnswers` when the command runs, except in transactions and scripts.
   */
  peerRequest?(client: Client): readonly string[] | undefined
  /** Writes exactly one reply, unless it is about subscriptions. */
  run(client: Client): undefined
}
