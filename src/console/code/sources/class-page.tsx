import { Link, Redirect } from 'wouter-preact'
import type { ClassHolder, findClass } from '../../../api-types/sources.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { useQueryParameter } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { sourceHref } from '../links.ts'

/** Leads from a class name to its source. If several libraries have the class, it lists them. */
export function ClassPage({ params: { name: className } }: PageProps<'name'>) {
  const request = { className, jar: useQueryParameter('jar')[0] || undefined }
  const found = useLoad(
    (signal) => callRepository<typeof findClass>('find-class', request, signal),
    [request],
  )
  const hrefOf = (library: ClassHolder) => {
    const guessed = location.hash !== '' && !library.isNamed ? true : undefined
    return sourceHref(library, '', { class: className, guessed }) + location.hash
  }
  const [first, second] = found.value?.libraries ?? []
  if (first && !second) return <Redirect to={hrefOf(first)} replace />
  return (
    <Page title={className}>
      <Loaded from={found}>
        {({ libraries }) =>
          first ? (
            <Card title="Libraries with this class">
              {libraries.map((library) => (
                <Link key={hrefOf(library)} href={hrefOf(library)}>
                  {library.groupId}:{library.artifactId}:{library.version}
                </Link>
              ))}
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
