import { Link, Redirect } from 'wouter-preact'
import type { ClassHolder, findClass } from '../../../api-types/sources.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { artifactHref } from '../../developer/links.ts'
import { useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { sourceHref } from '../links.ts'

const SOURCE_BADGES = {
  stored: { tone: 'good', children: 'has the source' },
  'not-fetched': { tone: 'neutral', children: 'sources not fetched yet' },
  none: { tone: 'warning', children: 'no source' },
} as const

/** Leads from a class name to its source. If the library is in doubt, it lists the candidates. */
export function ClassPage({ params: { name: className } }: PageProps<'name'>) {
  const request = { className, jar: useQueryParameter('jar')[0] || undefined }
  const found = useLoad(
    (signal) => callRepository<typeof findClass>('find-class', request, signal),
    [request],
  )
  const hrefOf = (library: ClassHolder) => {
    if (library.source === 'none') return artifactHref(library, library.version)
    const guessed = location.hash !== '' && !library.isNamed ? true : undefined
    return sourceHref(library, '', { class: className, guessed }) + location.hash
  }
  const [first, second] = found.value?.libraries ?? []
  const isCertain = second === undefined || (first?.isNamed && !second.isNamed)
  if (first && isCertain && first.source !== 'none') return <Redirect to={hrefOf(first)} replace />
  return (
    <Page title={simpleNameOf(className)} description={className}>
      <Loaded from={found}>
        {({ libraries }) =>
          first ? (
            <Card title="Libraries with this class">
              <ul class="hits">
                {libraries.map((library) => (
                  <Holder key={hrefOf(library)} library={library} href={hrefOf(library)} />
                ))}
              </ul>
            </Card>
          ) : (
            <Empty title="This class was not found">
              The search covered hosted jars, and the cached libraries whose names resemble its
              package. If you know the library, open Sources on its page.
            </Empty>
          )
        }
      </Loaded>
    </Page>
  )
}

function Holder({ library, href }: { readonly library: ClassHolder; readonly href: string }) {
  const { groupId, artifactId, version, isNamed, isHosted, source } = library
  return (
    <li>
      <div class="row">
        <Link href={href}>
          <span class="faint">{groupId}:</span>
          <strong>{artifactId}</strong>
        </Link>
        <Badge>{version}</Badge>
        {isNamed && <Badge tone="info">named in the frame</Badge>}
      </div>
      {source && (
        <div class="row faint small">
          <Badge {...SOURCE_BADGES[source]} />
          {isHosted ? 'hosted' : 'proxied'}
        </div>
      )}
    </li>
  )
}
