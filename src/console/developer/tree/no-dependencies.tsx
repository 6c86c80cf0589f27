import { Link, useLocation } from 'wouter-preact'
import type { getContents } from '../../../api-types/contents.ts'
import { callRepository, queryOf } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Spinner } from '../../components/feedback.tsx'
import { showCount } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import { checksOwnFilesOnly, type ShownArtifact } from '../artifact/shown-artifact.ts'

type Props = { readonly shown: ShownArtifact; readonly isComplete: boolean }

/** Explains an empty tree. The POM of a fat jar often lists none of the libraries in it. */
export function NoDependencies({ shown, isComplete }: Props) {
  const [path] = useLocation()
  const repository = useQueryParameter('repository')[0] || undefined
  const { version } = shown.version
  const input = { artifact: shown.name, version, ownOnly: checksOwnFilesOnly(shown) }
  const { value, isPending } = useLoad(
    (signal) => callRepository<typeof getContents>('contents', input, signal),
    [input],
  )
  if (isPending) return <Spinner />
  const { components = [], unidentified = [] } = value ?? {}
  const count = components.filter(({ evidence }) => evidence !== 'itself').length
  const verdict = isComplete ? 'The POM lists no dependencies.' : 'No dependencies are known.'
  const libraries = count > 0 ? showCount(count, 'library', 'libraries') : 'unidentified libraries'
  return (
    <>
      <p class="verdict">{verdict}</p>
      {count + unidentified.length > 0 && (
        <p>
          This version bundles {libraries}.{' '}
          <Link href={path + queryOf({ tab: 'contents', repository })}>Show the contents</Link>
        </p>
      )}
    </>
  )
}
