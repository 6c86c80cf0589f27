/** The console's entry point under `npm run dev`. It adds sign-in by link, and live reload. */
import { storeToken } from '../../src/console/api/stored-token.ts'
import { CONSOLE_PATH } from '../../src/console/location.ts'

/** The page polls, because its content security policy allows connections only to the node. */
const POLL_MS = 500

const loadedAssets = assetsIn(document.head.innerHTML)

signInByLink()
addEventListener('hashchange', signInByLink)
setTimeout(reloadIfChanged, POLL_MS)
void import('../../src/console/main.tsx')

function signInByLink(): void {
  const token = new URLSearchParams(location.hash.slice(1)).get('dev-token')
  if (token === null) return
  storeToken(token)
  history.replaceState(null, '', location.pathname + location.search)
}

async function reloadIfChanged(): Promise<void> {
  try {
    const response = await fetch(`${CONSOLE_PATH}/`)
    if (response.ok && assetsIn(await response.text()) !== loadedAssets) return location.reload()
  } catch {
    // The node is restarting.
  }
  setTimeout(reloadIfChanged, POLL_MS)
}

/** The name of an asset contains a digest of its content and its imports. */
function assetsIn(html: string): string {
  return `${html.match(/assets\/[^"]+/g)}`
}
