import { html, raw } from 'hono/html'
import type { BlueprintStatus } from '../../api-types/blueprints.ts'
import type {
  Repository,
  SearchResult,
  UpstreamSummaries,
  UpstreamSummary,
} from '../../api-types/repositories.ts'
import { showBytes } from '../../base/quantity.ts'
import type { ClusterStatus } from '../../cluster/membership/index.ts'
import type { Principal } from '../../slice/index.ts'
import { SCRIPT, STYLE } from './page-style.ts'
import type { Snippet } from './welcome.ts'

/** Everything on the start page. What the reader may not see is undefined. */
export type Start = {
  readonly principal: Principal
  readonly snippets: readonly Snippet[]
  /** Whether deploys need a token. */
  readonly needsToken: boolean
  /** Why the node cannot serve now. */
  readonly notReadyReason: string | undefined
  readonly repositories: readonly Repository[]
  readonly remotes: UpstreamSummaries | undefined
  readonly cluster: ClusterStatus | undefined
  readonly applications: readonly BlueprintStatus[] | undefined
  readonly nowMs: number
}

/** HTML in which all text is escaped. */
type Html = ReturnType<typeof html>

type Document = {
  readonly title: string
  /** Undefined for whoever may not search. */
  readonly query?: string | undefined
  readonly note?: Html | string
  readonly main: Html
}

/** A whole document. Its links are relative, so that it works behind proxies with a prefix. */
export async function documentOf({ title, query, note, main }: Document): Promise<string> {
  const search =
    query === undefined
      ? ''
      : html`<form action="search" role="search"><input type="search" name="q" value="${query}" maxlength="${QUERY_MAX}" aria-label="Search artifacts" placeholder="group or artifact"><button>Search</button></form>`
  const page = html`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${title}</title><link rel="icon" href="${ICON}"><style>${raw(STYLE)}</style></head>
<body><header><h1><a href="./">Aether</a></h1><p>${note}</p>${search}</header>
<main>${main}</main>
<script>${raw(SCRIPT)}</script></body></html>
`
  return `${await page}`
}

/** Longer than any name; a request's head is limited anyway. */
const QUERY_MAX = 200

const ICON = `data:image/svg+xml,${encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="8" cy="8" r="6" fill="none" stroke="#0b78d0" stroke-width="3"/></svg>',
)}`

export function startPage(start: Start): Promise<string> {
  const { principal, cluster, notReadyReason } = start
  const reader = principal.isAnonymous
    ? html`<a href="sign-in">Sign in</a>`
    : html`signed in as ${principal.name}`
  return documentOf({
    title: 'Aether',
    query: '',
    note: cluster === undefined ? reader : html`${cluster.self} · ${reader}`,
    main: html`${notReadyReason === undefined ? '' : html`<p class="bad state">Not ready: ${notReadyReason}</p>`}
<div>${setUp(start)}</div>
<div>${repositoriesOf(start)}${remotesOf(start)}${nodesOf(start)}${applicationsOf(start)}</div>`,
  })
}

function setUp({ snippets, needsToken }: Start): Html {
  const token = html`<p>These read the token from the variable <code>AETHER_TOKEN</code>. An administrator makes one: <code>aether token create ci --role deploy</code></p>`
  return html`<section aria-labelledby="use"><h2 id="use">Use it in your builds</h2>${needsToken ? token : ''}
${snippets.map(
  ({ file, purpose, text }, at) =>
    html`<details${at === 0 ? raw(' open') : ''}><summary><b>${file}</b> <span class="faint">${purpose}</span></summary><div class="copy"><pre tabindex="0" aria-label="${file}"><code>${text}</code></pre></div></details>`,
)}</section>`
}

/** A part that is renewed while the page is open. */
function live(id: string, heading: string, content: Html | readonly Html[]): Html {
  return html`<section id="${id}" data-live aria-labelledby="${id}-heading"><h2 id="${id}-heading">${heading}</h2>${content}</section>`
}

function repositoriesOf({ repositories }: Start): Html {
  // Proxy repositories have a section of their own.
  const own = repositories.filter(({ type }) => type !== 'proxy')
  const items = own.map(({ name, members }) => {
    const what = members === undefined ? 'deployed here' : members.join(', ')
    return html`<li class="title"><h3><a href="repository/${encodeURIComponent(name)}/">${name}</a></h3><span class="faint">${what}</span></li>`
  })
  return live('repositories', 'Repositories', html`<ul>${items}</ul>`)
}

function remotesOf({ remotes: summaries, nowMs }: Start): Html {
  if (summaries === undefined) return html``
  const { remotes, silent } = summaries
  const none = html`<p class="faint">None. To get everything else from here too, that of Maven Central: <code>aether repo add central</code></p>`
  const missing = html`<p class="faint small">Without the figures of ${silent.join(', ')}, which did not answer.</p>`
  const items = remotes.map((remote) => remoteOf(remote, nowMs))
  return live(
    'remotes',
    'Other servers',
    html`${items.length === 0 ? none : html`<ul>${items}</ul>`}${silent.length === 0 ? '' : missing}`,
  )
}

/** As many as one reads; the others are in `aether mirror status --json`. */
const ERRORS_SHOWN = 3

function remoteOf(remote: UpstreamSummary, nowMs: number): Html {
  const { name, url, state, waitMs, on, hitRatio, stored, errors, advice } = remote
  const pause = waitMs === undefined ? '' : ` for ${durationOf(waitMs)}`
  const where = on === undefined || state === 'ok' ? '' : ` on ${on.join(', ')}`
  const last = errors
    .slice(0, ERRORS_SHOWN)
    .map(
      ({ timeMs, node, reason }) =>
        html`<p class="small faint"><time datetime="${new Date(timeMs).toISOString()}">${durationOf(nowMs - timeMs)} ago</time> on ${node}: ${reason}</p>`,
    )
  return html`<li><div class="title"><h3><a href="repository/${encodeURIComponent(name)}/">${name}</a></h3>${stateOf(state, `${state}${pause}${where}`)}</div>
<p class="small faint">${url}</p>${facts({
    'hit ratio': hitRatio === undefined ? '–' : `${Math.floor(hitRatio * 100)} %`,
    stored: `${showBytes(stored.bytes)} in ${stored.files} files`,
  })}${advice === undefined ? '' : html`<p class="small">${advice}</p>`}${last}</li>`
}

function nodesOf({ cluster, nowMs }: Start): Html {
  if (cluster === undefined) return html``
  const items = cluster.members.map(({ id, state, vitals, replicasBehind }) => {
    const shown = state === 'up' && vitals?.isReady === false ? 'not ready' : state
    const { diskFreeBytes = 0, diskTotalBytes = 0, startedMs = nowMs } = vitals ?? {}
    return html`<li><div class="title"><h3>${id}</h3>${stateOf(shown)}</div>${facts({
      ...(diskTotalBytes > 0 && {
        'disk free': `${showBytes(diskFreeBytes)} of ${showBytes(diskTotalBytes)}`,
      }),
      ...(state !== 'down' && { 'up for': durationOf(nowMs - startedMs) }),
      ...(replicasBehind > 0 && { 'catching up': `${replicasBehind} partitions` }),
    })}</li>`
  })
  return live('nodes', 'Nodes', html`<ul>${items}</ul>`)
}

function applicationsOf({ applications, principal }: Start): Html {
  if (applications === undefined) {
    if (!principal.isAnonymous) return html``
    const how = html`<p class="faint"><a href="sign-in">Sign in</a> as an administrator to see them.</p>`
    return live('applications', 'Applications', how)
  }
  if (applications.length === 0) {
    const none = html`<p class="faint">None runs. To start one: <code>aether run shop.jar</code></p>`
    return live('applications', 'Applications', none)
  }
  const items = applications.map(({ name, state, slices, urls, failure }) => {
    const links = urls.map((url) => html`<p class="small"><a href="${url}">${url}</a></p>`)
    const healthy = slices.map(
      (slice) => [slice.name, `${slice.healthy} of ${slice.wanted} healthy`] as const,
    )
    return html`<li><div class="title"><h3>${name}</h3>${stateOf(state)}</div>${facts(
      Object.fromEntries(healthy),
    )}${failure === undefined ? '' : html`<p class="small bad">${failure.reason}</p>`}${links}</li>`
  })
  return live('applications', 'Applications', html`<ul>${items}</ul>`)
}

const GOOD: ReadonlySet<string> = new Set(['ok', 'up', 'healthy'])
const BAD: ReadonlySet<string> = new Set(['blocked', 'down', 'failed', 'degraded'])

function stateOf(state: string, text = state): Html {
  const look = GOOD.has(state) ? 'good' : BAD.has(state) ? 'bad' : 'busy'
  return html`<span class="state ${look}">${text}</span>`
}

function facts(values: Readonly<Record<string, string>>): Html {
  const pairs = Object.entries(values)
  return html`<dl class="small">${pairs.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`
}

/** By the clocks of several nodes, which may differ. */
function durationOf(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1_000))
  const unit = UNITS.find(({ size }) => seconds >= 2 * size) ?? { name: 's', size: 1 }
  return `${Math.floor(seconds / unit.size)} ${unit.name}`
}

const UNITS = [
  { name: 'days', size: 86_400 },
  { name: 'h', size: 3_600 },
  { name: 'min', size: 60 },
]

/** `findings` is undefined when the search has failed. */
export function searchPage(query: string, findings: SearchResult | undefined): Promise<string> {
  const { artifacts = [], isComplete = true } = findings ?? {}
  const items = artifacts.map(({ groupId, artifactId, version, versions, repositories }) => {
    const path = `${[...groupId.split('.'), artifactId].map(encodeURIComponent).join('/')}/`
    const links = repositories.map(
      (name) => html` <a href="repository/${encodeURIComponent(name)}/${path}">${name}</a>`,
    )
    const others = versions > 1 ? ` and ${versions - 1} more` : ''
    return html`<li><h3>${groupId}:${artifactId}</h3><p class="small"><span class="faint">${version}${others}, in</span>${links}</p></li>`
  })
  const none =
    findings === undefined
      ? 'The repositories cannot be searched now. Try again.'
      : `Nothing here has a name with “${query}”. Artifacts of other servers are found once a build has used them.`
  const more = 'There may be more: search for a longer part of the name.'
  return documentOf({
    title: `${query} – Aether`,
    query,
    note: '',
    main: html`<section aria-labelledby="found"><h2 id="found">Artifacts with “${query}”</h2>
${items.length === 0 ? html`<p>${none}</p>` : html`<ul>${items}</ul>`}${isComplete ? '' : html`<p class="faint">${more}</p>`}</section>`,
  })
}

/** For a reader who needs a token. */
export function deniedPage({ isAnonymous, name }: Principal): Promise<string> {
  const why = isAnonymous ? '' : html`<p>The token “${name}” does not allow this.</p>`
  return documentOf({
    title: 'Aether needs a token',
    note: '',
    main: html`<section><h2>This needs a token</h2>${why}
<p><a href="sign-in">Sign in</a> with any user name and the token as the password.</p>
<p class="faint">An administrator makes one: <code>aether token create &lt;name&gt; --role read</code>. The administrator's own was shown when Aether was started first; <code>aether start --new-admin-token</code> makes another.</p></section>`,
  })
}
