/** Renders the reasons that `aether why` reports, each with a matching action. */
import { type ComponentChildren, Fragment } from 'preact'
import { Link } from 'wouter-preact'
import type { Deletion, Reason } from '../../../api-types/diagnosis.ts'
import { retryAdvice } from '../../../api-types/diagnosis-text.ts'
import type { restoreFromTrash } from '../../../api-types/lifecycle.ts'
import type { BuildTool } from '../../../safeguards/failed-request.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useAction } from '../../api/use-action.ts'
import { Advice } from '../../components/advice.tsx'
import { Button, PageButton } from '../../components/button.tsx'
import { ProblemNotice } from '../../components/feedback.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'

type ListProps = {
  readonly reasons: readonly Reason[]
  /** Link to the artifact version's page. */
  readonly versionHref?: string | undefined
  readonly tool?: BuildTool | undefined
  readonly onRestored: () => void
  /** Content shown after the first, decisive reason. */
  readonly children?: ComponentChildren
}

export function ReasonList({ reasons, children, ...remedyProps }: ListProps) {
  return (
    <>
      {reasons.map((reason, index) => (
        <Fragment key={`${index} ${reason.text}`}>
          <div class="advice">
            {index === 0 ? <strong>{reason.text}</strong> : <span>{reason.text}</span>}
            <Remedy reason={reason} {...remedyProps} />
          </div>
          {index === 0 && children}
        </Fragment>
      ))}
    </>
  )
}

type RemedyProps = Omit<ListProps, 'reasons' | 'children'> & { readonly reason: Reason }

function Remedy({ reason, versionHref, ...restoreProps }: RemedyProps) {
  const isAdministrator = useSession().may('administer')
  switch (reason.kind) {
    case 'deleted':
      return <RestoreButton deletion={reason.deletion} {...restoreProps} />
    case 'blocked':
      return isAdministrator ? <PageButton href="/blocks" text="Open Blocks" /> : null
    case 'failed':
      if (!isAdministrator) return null
      return (
        <PageButton
          href={href`/repositories/${reason.repository}`}
          text={`Open ${reason.repository}`}
        />
      )
    case 'skipped':
      return reason.remedy === undefined ? null : <Advice text={reason.remedy} />
    case 'found':
    case 'elsewhere':
      return versionHref === undefined ? null : (
        <PageButton href={versionHref} text="Open the version" />
      )
    case 'refused':
    case 'missing':
    case 'hidden':
      return null
  }
}

type RestoreProps = Pick<ListProps, 'tool' | 'onRestored'> & { readonly deletion: Deletion }

function RestoreButton({
  deletion: { name, repository, deletion },
  tool,
  onRestored,
}: RestoreProps) {
  const { may, maySomewhere } = useSession()
  const restore = useAction(async () => {
    const input = { target: name, repository, deletion }
    const { skipped } = await callRepository<typeof restoreFromTrash>('restore', input)
    if (skipped[0] !== undefined) throw new Error(`It remains in the trash: ${skipped[0].reason}`)
    toast(`Restored ${name}. ${retryAdvice(tool)}`)
    onRestored()
  })
  const [groupId, artifactId] = name.split(':')
  // If `name` is a path instead of coordinates, only the server can determine its groupId.
  const mayRestore =
    artifactId === undefined
      ? maySomewhere('delete', { repository })
      : may('delete', { repository, groupId, artifactId })
  if (!mayRestore) return <span>An administrator can restore it from the trash.</span>
  return (
    <>
      <Button
        kind="primary"
        label={`Restore ${name}`}
        isBusy={restore.isBusy}
        onClick={restore.run}
      >
        Restore
      </Button>
      <Link href={href`/trash?deletion=${deletion}`}>Show all that was deleted with it</Link>
      <ProblemNotice problem={restore.problem} />
    </>
  )
}
