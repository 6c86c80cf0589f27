import { request } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { ProblemNotice, Spinner } from '../components/feedback.tsx'
import { Page } from '../components/page.tsx'
import { encodePath } from '../location.ts'
import type { PageProps } from '../page-route.ts'
import { SignIn } from '../shell/sign-in.tsx'
import { artifactHref, javadocPath } from './links.ts'

/** Browsers send this header when they open a page. The node then redirects to a URL with a ticket. */
const AS_PAGE = { 'Upgrade-Insecure-Requests': '1' }

/**
 * Opens a Javadoc page with the console's sign-in. The node sends a browser here if the page's URL
 * has no ticket, or an expired one.
 */
export function JavadocPage({ params }: PageProps<'groupId' | 'artifactId' | 'version' | 'rest'>) {
  const { artifactId, version, rest } = params
  const { problem, reload } = useLoad(
    async (signal) => {
      const root = await request(javadocPath(params, version), { headers: AS_PAGE, signal })
      location.replace(root.url + encodePath(rest) + location.search + location.hash)
    },
    [params],
  )
  if (problem === undefined) return <Spinner />
  if (problem.status === 401) return <SignIn />
  return (
    <Page title="Javadoc" crumbs={[{ label: artifactId, href: artifactHref(params) }]}>
      <ProblemNotice problem={problem} onRetry={reload} />
    </Page>
  )
}
