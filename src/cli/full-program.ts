/** What the client does about commands that only the full program has. */
import { type Failure, refused } from '../client/failure.ts'

/** The client's build replaces each module that it leaves out with one that throws this. */
export class NeedsFullProgram extends Error {
  readonly failure: Failure

  constructor(place: keyof typeof ADVICE) {
    super('this command needs the full program, and this is only the client')
    this.failure = refused(this.message, ADVICE[place])
  }
}

const INSTALL = 'install the full program, as "Install and run" in the manual describes.'

const ADVICE = {
  server: `Run it on the server's machine, or ${INSTALL}`,
  workstation: `To develop slices on this machine, ${INSTALL}`,
}

/** Resolves with undefined if `work` needs a module that the client has left out. */
export function unlessLeftOut<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((cause) => {
    if (cause instanceof NeedsFullProgram) return undefined
    throw cause
  })
}
