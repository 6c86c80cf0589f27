import { useEffect, useState } from 'preact/hooks'
import { HOLD_TEXT, PAUSE_TEXTS, TAKE_OVER_ADVICE } from '../../api-types/backup-pause-text.ts'
import type { BackupStatus, getBackupStatus, startBackup } from '../../api-types/backup-status.ts'
import { shellWord } from '../../base/shell-word.ts'
import { backupKeyReminder } from '../../safeguards/backup-key.ts'
import { call } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { CodeBlock } from '../components/code.tsx'
import { DialogButton } from '../components/dialog.tsx'
import { Badge, Empty, Loaded, Notice } from '../components/feedback.tsx'
import { Card, Facts, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Time } from '../components/time.tsx'
import { showBytes, showCount, showDateTime, showDuration } from '../format.ts'

type Schedule = BackupStatus['schedules'][number]

/** Default refresh interval. It is long because each refresh reads the backup directories. */
const REFRESH_MS = 30_000

/**
 * Refresh interval while a requested backup is unfinished, or the first backup is still expected.
 */
const WAITING_REFRESH_MS = 2_000

/** Age of the last backup, in schedule intervals, above which a backup is overdue. */
const OVERDUE_INTERVALS = 2

const SETUP_COMMAND = 'sudo aether backup setup /mnt/backup'

export function BackupsPage() {
  const [isWaiting, setWaiting] = useState(false)
  const status = useLoad(
    (signal) => call<typeof getBackupStatus>('GET', '/backup', { signal }),
    [],
    { refreshMs: isWaiting ? WAITING_REFRESH_MS : REFRESH_MS },
  )
  const { value } = status
  useEffect(() => setWaiting(value !== undefined && isAboutToChange(value)), [value])
  return (
    <Page
      title="Backups"
      status={value && <Health status={value} />}
      description={
        value?.lastMs !== undefined && (
          <>
            The last complete backup began <Time ms={value.lastMs} />.
          </>
        )
      }
    >
      <Loaded from={status}>
        {({ schedules, silent, isHeld, excluded = [] }) => (
          <>
            {silent.length > 0 && (
              <Notice tone="warning">
                No response from {silent.join(', ')}. A schedule there is not shown, and takes no
                backups while its node is down.
              </Notice>
            )}
            {isHeld && <Notice tone="bad">{`Note: ${HOLD_TEXT}; ${TAKE_OVER_ADVICE}`}</Notice>}
            {excluded.map((item) => (
              <Notice key={item} tone="bad">{`The last backup lacks ${item}`}</Notice>
            ))}
            {schedules.map((schedule) => (
              <ScheduleCard key={schedule.node} schedule={schedule} onStarted={status.reload} />
            ))}
            {schedules.length + silent.length === 0 && <SetupCard />}
            <CommandsCard schedule={schedules[0]} />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function isAboutToChange({ lastMs, schedules }: BackupStatus): boolean {
  const isFailing = schedules.some(({ failure }) => failure !== undefined)
  const hasRequestedBackup = schedules.some(({ isRequested }) => isRequested)
  const awaitsFirstBackup =
    lastMs === undefined && !isFailing && !schedules.some(waitsForAdministrator)
  return hasRequestedBackup || awaitsFirstBackup
}

function waitsForAdministrator({ paused }: Schedule): boolean {
  return paused !== undefined && paused !== 'empty'
}

function SetupCard() {
  return (
    <Card title="No backups are scheduled">
      <p>
        Run this on the server, with a directory on another disk or with{' '}
        <code>s3://bucket/prefix</code>:
      </p>
      <CodeBlock text={SETUP_COMMAND} label="the setup command" />
      <p>
        The command creates the directory and a key, and starts daily backups without a restart.{' '}
        {backupKeyReminder('file')}
      </p>
      <p class="faint small">
        If the node is not the systemd service, omit <code>sudo</code> and run the command in the
        node's working directory.
      </p>
    </Card>
  )
}

function CommandsCard({ schedule }: { readonly schedule: Schedule | undefined }) {
  const { publicUrl } = useSession()
  const { directory = '/mnt/backup', keyFile } = schedule ?? {}
  const keyFlag = keyFile === undefined ? [] : ['--key', keyFile]
  const quotedTarget = [directory, ...keyFlag].map(shellWord).join(' ')
  const commands = [
    `aether backup create ${quotedTarget} --server ${shellWord(publicUrl)}`,
    `aether backup verify ${quotedTarget}`,
    `aether backup restore ${quotedTarget} --server <empty node>`,
  ]
  return (
    <Card title="Back up and restore from the command line">
      <p>
        These commands write and read the backup on the machine where you run them. A restore needs
        an empty node or cluster, and the backup key.
      </p>
      <CodeBlock label="the commands" text={commands.join('\n')} />
    </Card>
  )
}

function Health({ status: { lastMs, schedules, silent } }: { readonly status: BackupStatus }) {
  if (schedules.some(({ failure }) => failure !== undefined))
    return <Badge tone="bad">failing</Badge>
  if (schedules.some(waitsForAdministrator)) return <Badge tone="warning">paused</Badge>
  if (schedules.length === 0 && silent.length > 0) return <Badge tone="warning">unknown</Badge>
  if (lastMs === undefined) return <Badge tone="warning">no backup yet</Badge>
  if (schedules.length === 0) return null
  const ageMs = Date.now() - lastMs
  const isOverdue = schedules.some(({ everyMs }) => ageMs > OVERDUE_INTERVALS * everyMs)
  return isOverdue ? <Badge tone="warning">overdue</Badge> : <Badge tone="good">on schedule</Badge>
}

type ScheduleProps = { readonly schedule: Schedule; readonly onStarted: () => void }

function ScheduleCard({ schedule, onStarted }: ScheduleProps) {
  const { node, directory, keyFile, everyMs, keep, backups, failure, isRequested } = schedule
  const start = () =>
    call<typeof startBackup>('POST', '/backup', { body: { node } }).then(onStarted)
  const startButton = (
    <DialogButton
      text="Back up now"
      kind="primary"
      title={`Back up to ${directory}?`}
      submit="Start"
      onSubmit={start}
    >
      <p>
        Builds keep working during the backup. The schedule keeps only {showCount(keep, 'backup')},
        so the new backup may replace the oldest.
      </p>
      {waitsForAdministrator(schedule) && (
        <Notice tone="warning">
          This server then takes over the destination, and the schedule of any other copy pauses. Do
          not do this in a restore drill.
        </Notice>
      )}
    </DialogButton>
  )
  return (
    <Card
      title={`Schedule of ${node}`}
      actions={isRequested ? <Badge tone="info">backing up</Badge> : startButton}
    >
      {failure !== undefined && (
        <Notice tone="bad">
          <strong>The latest backup failed:</strong> {failure}
          {schedule.advice !== undefined && <p class="breakable">{schedule.advice}</p>}
        </Notice>
      )}
      {schedule.paused !== undefined && (
        <Notice tone="warning">
          The {PAUSE_TEXTS[schedule.paused]}.
          {waitsForAdministrator(schedule) &&
            ' If this is the production server, choose Back up now.'}
        </Notice>
      )}
      {keyFile !== undefined && (
        <Notice>
          <p class="breakable">{backupKeyReminder(keyFile)}</p>
        </Notice>
      )}
      <Facts
        facts={{
          Destination: <code class="breakable">{directory}</code>,
          Every: showDuration(everyMs),
          Keeps: showCount(keep, 'backup'),
        }}
      />
      <Table
        label={`Backups of ${node}`}
        columns={COLUMNS}
        rows={backups}
        keyOf={({ id }) => id}
        empty={
          failure === undefined &&
          schedule.paused === undefined && (
            <Empty title="No backups yet">The first backup starts when the node is ready.</Empty>
          )
        }
      />
    </Card>
  )
}

const COLUMNS: readonly Column<Schedule['backups'][number]>[] = [
  { title: 'Backup', cell: ({ id }) => <code class="breakable">{id}</code> },
  { title: 'Taken', isOptional: true, cell: ({ createdMs }) => showDateTime(createdMs) },
  { title: 'Age', cell: ({ createdMs }) => <Time ms={createdMs} /> },
  { title: 'Size', kind: 'number', cell: ({ sizeBytes }) => showBytes(sizeBytes) },
]
