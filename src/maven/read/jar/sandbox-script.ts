/**
 * A script for Javadoc pages, which stands in for two things that their sandbox forbids. It runs
 * inside that sandbox, and so has no more rights than the page.
 *
 * - Dokka's scripts end at their first use of `localStorage`. They get one that lasts for the page.
 * - With the frames of JDK 8, a link cannot navigate a neighbouring frame or the top page. It sends
 *   its address to the top page, which can.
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

/** The script must precede those of the page, and follow its document type and its charset. */
const PLACE = /<script|<\/head|<body|<frameset/i

/** Far more than the head of any generated page. Without a place in it, the script comes last. */
const SEARCHED_BYTES_MAX = 64 * 1_024

/** The page with `SANDBOX_SCRIPT` in it, once. */
export async function* withSandboxScript(
  page: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let held: Uint8Array | undefined = new Uint8Array(0)
  let isInserted = false
  for await (const piece of page) {
    if (held === undefined) {
      yield piece
      continue
    }
    const start: Uint8Array = concat([held, piece])
    // One character for each byte, whatever the page's encoding.
    const at = new TextDecoder('latin1').decode(start).search(PLACE)
    isInserted = at >= 0
    held = isInserted || start.length > SEARCHED_BYTES_MAX ? undefined : start
    if (isInserted) yield concat([start.subarray(0, at), SANDBOX_SCRIPT, start.subarray(at)])
    else if (held === undefined) yield start
  }
  if (!isInserted) yield concat([held ?? new Uint8Array(0), SANDBOX_SCRIPT])
}
