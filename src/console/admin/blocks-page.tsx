import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { Infer } from '../../api-types/endpoint.ts'
import type { addBlock, listBlocks, removeBlock } from '../../api-types/lifecycle.ts'
import { callRepository } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { DialogButton } from '../components/dialog.tsx'
import { Empty, Loaded, Notice } from '../components/feedback.tsx'
import { Checkbox, Field, type FormValues } from '../components/form.tsx'
import { Card, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Time } from '../components/time.tsx'
import { Affected } from '../developer/affected.tsx'
import { blockedHref } from '../developer/links.ts'
import { useQueryParameter } from '../location.ts'
import { ConfirmButton } from './components/confirm-button.tsx'
import { type LeftModules, OtherModules } from './components/other-modules.tsx'

type Block = Infer<typeof addBlock.output>

export function BlocksPage() {
  const mayChange = useSession().may('administer')
  const listing = useLoad((signal) => callRepository<typeof listBlocks>('blocks', {}, signal), [])
  const [addedTarget, setAddedTarget] = useState<string>()
  const [proposed, setProposed] = useQueryParameter('add')
  const [left, setLeft] = useState<LeftModules>()
  const block = async (target: string, reason: string, modules?: true) => {
    const added = await callRepository<typeof addBlock>('block', { target, reason, modules })
    const include = (root: string) => block(root, reason, true)
    setLeft({ otherModules: added.otherModules, state: 'not blocked', verb: 'Block', include })
    setAddedTarget(added.target)
    setProposed('')
    listing.reload()
  }
  const add = ({ text, isChecked }: FormValues) =>
    block(text('target'), text('reason'), isChecked('modules') || undefined)
  const review = async ({ text }: FormValues) => {
    const { blocks } = await callRepository<typeof listBlocks>('blocks', {})
    const existing = blocks.find(({ target }) => target === text('target'))
    return [
      existing &&
        `${existing.by} has already blocked it. This replaces the reason “${existing.reason}”.`,
    ]
  }
  const unblock = async (target: string, modules?: true) => {
    const removed = await callRepository<typeof removeBlock>('unblock', { target, modules })
    const include = (root: string) => unblock(root, true)
    setLeft({
      otherModules: removed.otherModules,
      state: 'still blocked',
      verb: 'Unblock',
      include,
    })
    listing.reload()
  }
  const showsAffected =
    addedTarget !== undefined && listing.value?.blocks.some(({ target }) => target === addedTarget)
  const actions: Column<Block> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ target }) => (
      <ConfirmButton verb="Unblock" subject={target} onConfirm={() => unblock(target)}>
        {describeUnblocking(target, listing.value?.blocks ?? [])}
      </ConfirmButton>
    ),
  }
  const addButton = (
    <DialogButton
      text="Add block"
      kind="primary"
      icon="plus"
      title="Add a block"
      submit="Block"
      startsOpen={proposed !== ''}
      isDangerous
      review={review}
      onSubmit={add}
    >
      <Field
        name="target"
        label="What to block"
        defaultValue={proposed}
        required
        placeholder="org.example:library:[2.0,2.17.1)"
        hint="An artifact, with a version or version range, or a file checksum."
      />
      <Field
        name="reason"
        label="Reason"
        required
        maxLength={300}
        hint="Builds that request it fail immediately with this message."
      />
      <Checkbox name="modules" label="Also the modules of this parent POM" />
    </DialogButton>
  )
  return (
    <Page
      title="Blocks"
      description="Versions and files that builds cannot download from any repository."
      actions={mayChange && addButton}
    >
      {left && <OtherModules {...left} />}
      <Loaded from={listing}>
        {({ blocks }) => (
          <Card>
            <Table
              label="Blocks"
              columns={mayChange ? [...COLUMNS, actions] : COLUMNS}
              rows={blocks.toReversed()}
              keyOf={({ target }) => target}
              empty={
                <Empty title="Nothing is blocked">
                  {mayChange ? 'Add a block' : 'Ask an administrator to add a block'} to stop builds
                  from downloading a vulnerable or broken version.
                </Empty>
              }
            />
          </Card>
        )}
      </Loaded>
      {showsAffected && (
        <>
          <Notice>
            Existing copies are not removed. The following contain or use{' '}
            <code class="breakable">{addedTarget}</code>:
          </Notice>
          <Affected target={addedTarget} />
        </>
      )}
    </Page>
  )
}

function describeUnblocking(target: string, blocks: readonly Block[]): string {
  const artifactOf = (text: string) => text.split(':', 2).join(':')
  const others = blocks
    .map((block) => block.target)
    .filter((other) => other !== target && artifactOf(other) === artifactOf(target))
  const note = others.length === 0 ? '' : ` These stay blocked: ${others.join(', ')}.`
  return `Builds can download it again, unless another block covers it.${note}`
}

const COLUMNS: readonly Column<Block>[] = [
  {
    title: 'Blocked',
    sortBy: (block) => block.target,
    cell: ({ target }) => (
      <Link href={blockedHref(target)}>
        <code class="breakable">{target}</code>
      </Link>
    ),
  },
  { title: 'Reason', cell: ({ reason }) => reason },
  { title: 'By', isOptional: true, cell: ({ by }) => by },
  {
    title: 'Added',
    isOptional: true,
    sortBy: (block) => block.timeMs,
    cell: (block) => <Time ms={block.timeMs} />,
  },
]
