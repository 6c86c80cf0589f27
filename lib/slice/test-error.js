import { CallError } from './index.js'

/**
 * Creates the error for invalid input to a map, a cache or the routes. As on a node, it sets
 * `method`, so the error is not passed on to the caller when a slice's method lets it propagate.
 * @param {string} message
 */
export function refusal(message) {
  return new CallError('refused-input', message, { method: 'context' })
}
