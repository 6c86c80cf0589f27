/** An entry of the command table. */
export type CommandSpec<Client> = {
  /** Number of arguments, including the command name. A negative value -n means at least n. */
  readonly arity: number
  /** Positions of the keys: the first, the last (negative counts from the end), and the step. */
  readonly keys?: readonly [first: number, last: number, step: number]
  readonly isWrite?: true
  /** Whether the command is allowed before authentication. */
  readonly isOpen?: true
  /** Whether the command needs no cache, so that any process can serve it. */
  readonly isLocal?: true
  /** Whether the command is independent of the selected database. */
  readonly isForAll?: true
  /** Whether only other cache processes may send the command. */
  readonly isPeerOnly?: true
  /** Whether scripts may call the command although it takes no keys. */
  readonly isForScripts?: true
  /** Whether the command runs immediately after MULTI instead of being queued. */
  readonly isImmediate?: true
  /**
   * Returns a request to send to the other processes before the command runs, if any. Their replies
   * are then in `peerAnswers`, except in transactions and scripts.
   */
  peerRequest?(client: Client): readonly string[] | undefined
  /** Runs the command. Writes exactly one reply, unless it blocks or is a subscription command. */
  run(client: Client): undefined
}
