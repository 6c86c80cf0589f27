/**
 * A script for Javadoc pages that emulates two features that their sandbox forbids. It runs inside
 * the sandbox, so it has no more permissions than the page.
 *
 * - Dokka's scripts crash at their first use of `localStorage`. They get an in-memory replacement.
 * - In JDK 8's framesets, a link cannot navigate a sibling frame or the top page. The link's
 *   address is posted to the top page, which navigates instead.
 */
import { concat, utf8 } from '../../../base/bytes.ts'

export const SANDBOX_SCRIPT = utf8(`<script>
for (const name of ['localStorage', 'sessionStorage']) {
  const items = new Map()
  const value = {
    getItem: (key) => items.get(String(key)) ?? null,
    setItem: (key, item) => void items.set(String(key), String(item)),
    removeItem: (key) => void items.delete(String(key)),
    clear: () => items.clear(),
  }
  Object.defineProperty(window, name, { value })
}
addEventListener('click', (event) => {
  const link = event.target.closest?.('a[href][target]')
  if (window === top || !/^(_top|[a-z]+Frame)$/i.test(link?.target)) return
  if (event.ctrlKey || event.metaKey || event.shiftKey) return
  event.preventDefault()
  top.postMessage({ frame: link.target, address: link.href }, '*')
})
addEventListener('message', ({ source, data }) => {
  const frames = [...document.querySelectorAll('frame, iframe')]
  if (!frames.some((it) => it.contentWindow === source) || !/^https?:/.test(data?.address)) return
  const target = frames.find((it) => it.name === data.frame)?.contentWindow ?? window
  target.location = data.address
})
</script>`)

/** The insertion point: before the page's own scripts, but after its doctype and its charset. */
const INSERTION_POINT = /<script|<\/head|<body|<frameset/i

/**
 * Limit of the search for the insertion point, far more than the head of any generated page. If
 * there is no match, the script is appended.
 */
const SEARCHED_BYTES_MAX = 64 * 1_024

/** Yields the page with `SANDBOX_SCRIPT` inserted once. */
export async function* withSandboxScript(
  page: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let buffered: Uint8Array | undefined = new Uint8Array(0)
  let isInserted = false
  for await (const piece of page) {
    if (buffered === undefined) {
      yield piece
      continue
    }
    const start: Uint8Array = concat([buffered, piece])
    // Latin-1 yields one character per byte, so the index is a byte offset in any encoding.
    const at = new TextDecoder('latin1').decode(start).search(INSERTION_POINT)
    if (at >= 0) {
      isInserted = true
      buffered = undefined
      yield concat([start.subarray(0, at), SANDBOX_SCRIPT, start.subarray(at)])
    } else if (start.length > SEARCHED_BYTES_MAX) {
      buffered = undefined
      yield start
    } else {
      buffered = start
    }
  }
  if (!isInserted) yield concat([buffered ?? new Uint8Array(0), SANDBOX_SCRIPT])
}
