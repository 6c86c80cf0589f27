import { systemEventLoop } from '../../src/base/event-loop.driver.ts'
import { Pace } from '../../src/base/pace.ts'

/** Its clock stands still, so background work never waits for other tests. */
export const pace = new Pace({ ...systemEventLoop, nowMs: () => 0 })
