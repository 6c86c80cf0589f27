import { CallError } from './index.js'

/**
 * What a map, a cache or the routes refuse. As on a node it names a `method`, so it is no answer of
 * the method that lets it through.
 * @param {string} message
 */
export function refusal(message) {
  return new CallError('refused-input', message, { method: 'context' })
}
