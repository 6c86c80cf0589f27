import type { ControlChange, ControlOperation } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'

/** What each node does when it receives a broadcast. */
export type BroadcastHandlers = {
  /** Called when an artifact must be looked up again at the upstreams. */
  readonly refresh: (artifactDirectory: string) => void
  /** Called when a proxy must reset its circuit breaker and negative cache. */
  readonly resetUpstream: (name: string) => void
}

type Write = (operation: ControlOperation) => Promise<Result<void, Refusal>>

/** Control key that broadcasts a refresh. Its value is the artifact directory to look up again. */
const REFRESH_KEY = 'repository-refresh'

/** Control key that broadcasts an upstream reset. Its value is the proxy's name. */
const RESET_KEY = 'repository-reset'

/**
 * Makes all nodes discard what they remember about upstream failures. The sending node acts first,
 * so a request takes effect there even if the control state is unavailable.
 */
export class UpstreamBroadcasts {
  readonly #handlers: BroadcastHandlers
  readonly #write: Write

  constructor(handlers: BroadcastHandlers, write: Write) {
    this.#handlers = handlers
    this.#write = write
  }

  /** Makes all nodes remove the artifact in `artifactDirectory` from their negative caches. */
  async refresh(artifactDirectory: string): Promise<Result<void, Refusal>> {
    this.#handlers.refresh(artifactDirectory)
    return this.#write({ kind: 'put', key: REFRESH_KEY, value: artifactDirectory })
  }

  /** Makes all nodes reset a proxy's circuit breaker and negative cache. */
  async resetUpstream(name: string): Promise<Result<void, Refusal>> {
    this.#handlers.resetUpstream(name)
    return this.#write({ kind: 'put', key: RESET_KEY, value: name })
  }

  /** Handles a change of the control state if it is a broadcast, and reports whether it was. */
  receive({ key, value }: ControlChange): boolean {
    if (key === REFRESH_KEY) this.#handlers.refresh(value ?? '')
    else if (key === RESET_KEY) this.#handlers.resetUpstream(value ?? '')
    else return false
    return true
  }
}
