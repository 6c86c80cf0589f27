/** The bodies of the router's own responses. */
import { isBrowser } from './redirect.ts'

const TITLES = {
  302: 'Found',
  308: 'Permanent redirect',
  400: 'Bad request',
  404: 'Not found',
  405: 'Method not allowed',
  408: 'Request timeout',
  413: 'Content too large',
  417: 'Expectation failed',
  421: 'Misdirected request',
  431: 'Header fields too large',
  502: 'Bad gateway',
  503: 'Unavailable',
  504: 'Gateway timeout',
}

export type OwnStatus = keyof typeof TITLES

/** What a visitor reads instead of the detail, which may name slices and commands. */
const VISITOR_TEXTS: Readonly<Partial<Record<OwnStatus, string>>> = {
  400: 'The site could not understand this request.',
  404: 'There is no page at this address.',
  405: 'This address does not accept this kind of request.',
  408: 'The request took too long to arrive. Please try again.',
  413: 'What you sent is larger than this site accepts.',
  417: 'The site could not understand this request.',
  421: 'This server does not have the site at this address.',
  431: 'The address or the cookies are too long. Deleting the cookies of this site may help.',
  502: 'The site failed to respond. If you submitted something, it may still have been processed.',
  503: 'The site is not available at the moment. Please try again shortly.',
  504: 'The site took too long to respond. If you submitted something, it may still be processed.',
}

type Request = {
  readonly accept: string | undefined
  /** A generated id, or one that matches `SAFE_REQUEST_ID`, so it needs no escaping. */
  readonly requestId: string
}

/** Returns an error page for a browser, and otherwise problem details (RFC 9457). */
export function errorBodyOf(
  status: OwnStatus,
  detail: string,
  { accept, requestId }: Request,
): { readonly type: string; readonly text: string } {
  const title = TITLES[status]
  const visitorText = VISITOR_TEXTS[status]
  if (visitorText === undefined || !isBrowser(accept)) {
    const text = JSON.stringify({ type: 'about:blank', title, status, detail })
    return { type: 'application/problem+json', text }
  }
  const text = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${status} ${title}</title>
<body style="font: 1rem/1.5 system-ui, sans-serif; max-width: 36rem; margin: 15vh auto; padding: 0 1rem">
<h1>${title}</h1>
<p>${visitorText}</p>
<p><small>Error ${status}<br>Request ID: <code style="overflow-wrap: anywhere">${requestId}</code></small></p>
</body>
</html>
`
  return { type: 'text/html; charset=utf-8', text }
}
