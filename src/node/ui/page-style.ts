import { hash } from 'node:crypto'

/**
 * The page's stylesheet: readable on a phone and on a wide screen, in the reader's choice of light
 * or dark.
 */
export const STYLE = `
:root{color-scheme:light dark;--back:#f5f6f8;--card:#fff;--text:#1c2330;--faint:#596377;--line:#dde1e8;--link:#0b5cad;--code:#f1f3f7;--good:#17734a;--busy:#8a5a00;--bad:#b3261e}
@media(prefers-color-scheme:dark){:root{--back:#12151b;--card:#1b2029;--text:#e4e8ef;--faint:#9fa9ba;--line:#303846;--link:#83b9f5;--code:#141920;--good:#6fd3a2;--busy:#ecc06c;--bad:#ff9d92}}
*{box-sizing:border-box}
body{margin:0 auto;max-width:78rem;padding:1.25rem;background:var(--back);color:var(--text);font:1rem/1.5 system-ui,sans-serif}
a{color:var(--link)}
header{display:flex;flex-wrap:wrap;align-items:center;gap:.5rem 1.5rem;margin-bottom:1.25rem}
h1{margin:0;font-size:1.5rem}
h1 a{color:inherit;text-decoration:none}
h2{margin:0 0 .75rem;font-size:1.1rem}
h3{margin:0;font-size:1rem}
header p{margin:0;color:var(--faint)}
form{display:flex;gap:.5rem;flex:1 1 16rem;max-width:32rem;margin-left:auto}
input{flex:1;min-width:0}
input,button{font:inherit;padding:.4rem .75rem;border:1px solid var(--line);border-radius:.4rem;background:var(--card);color:var(--text)}
button{cursor:pointer}
button:hover{border-color:var(--link)}
:focus-visible{outline:2px solid var(--link);outline-offset:2px}
main{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,28rem),1fr));gap:1rem;align-items:start}
main>div{display:grid;gap:1rem;min-width:0}
section{min-width:0;padding:1rem 1.25rem;background:var(--card);border:1px solid var(--line);border-radius:.6rem}
ul{margin:0;padding:0;list-style:none}
li+li{margin-top:.75rem;padding-top:.75rem;border-top:1px solid var(--line)}
p{margin:.25rem 0;overflow-wrap:anywhere}
.faint{color:var(--faint)}
.small{font-size:.875rem}
.title{display:flex;flex-wrap:wrap;align-items:baseline;gap:.25rem .75rem}
.state::before{content:"";display:inline-block;width:.6em;height:.6em;margin-right:.4em;border-radius:50%;background:currentColor}
.good{color:var(--good)}.busy{color:var(--busy)}.bad{color:var(--bad)}
dl{display:flex;flex-wrap:wrap;gap:.25rem 1.5rem;margin:.25rem 0}
dl div{display:flex;gap:.4rem}
dt{color:var(--faint)}
dd{margin:0}
code,pre{font:.85rem/1.5 ui-monospace,monospace}
p code{background:var(--code);padding:.1em .3em;border-radius:.25rem}
details{border-top:1px solid var(--line);padding:.6rem 0}
details:last-of-type{padding-bottom:0}
summary{cursor:pointer}
summary b{font-weight:600}
.copy{position:relative}
pre{margin:.6rem 0 0;padding:.75rem;max-height:26rem;overflow:auto;background:var(--code);border-radius:.4rem}
.copy button{position:absolute;top:.4rem;right:.4rem;padding:.15rem .6rem;font-size:.8rem}
`

/**
 * Without the script the page lacks only the buttons that copy, and shows how things were when it
 * was loaded.
 */
export const SCRIPT = `
for (const box of document.querySelectorAll('.copy')) {
  const button = document.createElement('button')
  button.type = 'button'
  button.textContent = 'Copy'
  button.setAttribute('aria-live', 'polite')
  button.onclick = async () => {
    const code = box.querySelector('code')
    const done = () => {
      button.textContent = 'Copied'
      setTimeout(() => { button.textContent = 'Copy' }, 2000)
    }
    try {
      await navigator.clipboard.writeText(code.textContent)
      done()
    } catch {
      getSelection().selectAllChildren(code)
      if (document.execCommand('copy')) done()
    }
  }
  box.append(button)
}
const isInUse = (part) => part.contains(document.activeElement) ||
  (getSelection().type === 'Range' && getSelection().containsNode(part, true))
setInterval(async () => {
  const parts = document.querySelectorAll('[data-live]')
  if (document.hidden || parts.length === 0) return
  const answer = await fetch(location.href, { headers: { Accept: 'text/html' } }).catch(() => undefined)
  if (!answer?.ok) return
  const fresh = new DOMParser().parseFromString(await answer.text(), 'text/html')
  for (const part of parts) {
    const next = fresh.getElementById(part.id)
    if (next && next.innerHTML !== part.innerHTML && !isInUse(part)) part.replaceWith(next)
  }
}, 15000)
`

/**
 * Nothing but this style and this script is applied or run, and nobody else's page may frame it.
 */
export const POLICY = [
  "default-src 'none'",
  `style-src '${digestOf(STYLE)}'`,
  `script-src '${digestOf(SCRIPT)}'`,
  'img-src data:',
  "connect-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ')

function digestOf(text: string): string {
  return `sha256-${hash('sha256', text, 'base64')}`
}
