import type { ComponentChildren } from 'preact'
import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import { CodeBlock } from '../../components/code.tsx'
import { Notice } from '../../components/feedback.tsx'

type FailureProps = {
  readonly failure: NonNullable<BlueprintStatus['failure']>
  readonly children?: ComponentChildren
}

/** Shows why a revision has failed, with the end of its instance's log. */
export function FailureNotice({ failure, children }: FailureProps) {
  const { revision, instance, slice, reason, log } = failure
  return (
    <Notice tone="bad">
      <div class="stack tight">
        <p>
          <strong>
            Revision {revision} failed in {instance ?? slice}:
          </strong>{' '}
          {reason}
        </p>
        {children}
        {log.length > 0 && <CodeBlock text={log.join('\n')} label="the log" />}
      </div>
    </Notice>
  )
}
