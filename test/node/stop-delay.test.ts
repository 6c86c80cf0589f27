import { expect, test } from 'vitest'
import { readConfig } from '../../src/node/config/config.ts'
import { stopDelaySeconds } from '../../src/node/stop-delay.ts'

test.each([
  [{}, 3, 0],
  [{ AETHER_HOST: '127.0.0.2' }, 3, 0],
  [{ AETHER_HOST: '0.0.0.0' }, 3, 7],
  [{ AETHER_HOST: '0.0.0.0' }, 1, 0],
  [{ AETHER_HOSTS: 'repo.example' }, 2, 7],
  [{ AETHER_HOST: '0.0.0.0', AETHER_STOP_DELAY_SECONDS: '0' }, 3, 0],
  [{ AETHER_STOP_DELAY_SECONDS: '30' }, 1, 30],
])(
  'with %j and %i members, a stopping node waits %i s for load balancers',
  (env, members, seconds) => {
    const config = readConfig({}, env)
    expect(config.ok && stopDelaySeconds(config.value, members)).toBe(seconds)
  },
)
