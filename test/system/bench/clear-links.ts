/**
 * For `node --import`: makes a node of this version talk to the others in the clear, as those up to
 * 0.4.0 do. The product has no setting for that, and an older version differs in more than TLS.
 */
import { registerHooks } from 'node:module'
import { isMainThread } from 'node:worker_threads'

/** In the source and in the compiled program. A transport without this option offers no TLS. */
const OPTION = /requiresTls:\s*\(\)\s*=>\s*this\.\s*consensus\.\s*machine\.\s*level\s*>=\s*\w+/

/** A node has loaded its transport long before. */
const LOADED_MS = 10_000

let isReplaced = false

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    const source = loaded.source ? Buffer.from(loaded.source).toString() : ''
    if (!OPTION.test(source)) return loaded
    isReplaced = true
    return { ...loaded, source: source.replace(OPTION, 'requiresTls: undefined') }
  },
})

// Otherwise encryption would be compared with itself.
setTimeout(() => {
  if (isMainThread && !isReplaced) throw new Error(`the program has no ${OPTION} any more`)
}, LOADED_MS).unref()
