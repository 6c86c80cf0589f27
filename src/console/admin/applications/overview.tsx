import { Link } from 'wouter-preact'
import type { BlueprintStatus, Instance, SliceSummary } from '../../../api-types/blueprints.ts'
import { showHealthy, shownState } from '../../../api-types/blueprints-text.ts'
import { useSession } from '../../api/session.ts'
import { DottedName } from '../../components/dotted-name.tsx'
import { Badge, Empty, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { withControls } from '../../components/remedy.ts'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showBytes, showDuration, showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { StateBadge } from '../components/state-badge.tsx'
import { FailureNotice } from './failure-notice.tsx'
import { RestartButton, ScaleButton } from './operation-buttons.tsx'
import { CanaryButtons } from './rollout-buttons.tsx'
import { NO_ROUTE, showRoute, showTarget } from './routes-card.tsx'
import { parseSliceCoordinates } from './slice-coordinates.ts'
import { AwaitedTask, TasksCard } from './tasks-card.tsx'
import { useMayRelease } from './use-may-release.ts'

type OverviewProps = { readonly status: BlueprintStatus; readonly onChange: () => void }

export function Overview({ status, onChange }: OverviewProps) {
  const { name, slices, canary, instances, routes, urls, scalingDecisions = [] } = status
  const mayRelease = useMayRelease(name)
  const isAutoscaled = slices.some(({ autoscaling }) => autoscaling !== undefined)
  return (
    <>
      <FailureNotices status={status} />
      <AwaitedTask status={status} />
      {canary && (
        <Card
          title={`Canary: revision ${canary.revision} gets ${canary.percent}% of the requests`}
          actions={mayRelease && <CanaryButtons name={name} onChange={onChange} />}
        >
          <Table
            label="Canary slices"
            columns={SLICE_COLUMNS}
            rows={canary.slices}
            keyOf={(row) => row.name}
          />
        </Card>
      )}
      <Card title="Slices">
        <SliceTable status={status} onChange={onChange} />
      </Card>
      <Card title="Instances">
        <Table
          label="Instances"
          columns={INSTANCE_COLUMNS}
          rows={instances}
          keyOf={({ id }) => id}
          empty={
            <Empty title="No running instances">
              Instances appear here as soon as a node starts them.
            </Empty>
          }
        />
      </Card>
      <TasksCard status={status} />
      {(isAutoscaled || scalingDecisions.length > 0) && (
        <Card title="Autoscaling">
          <Table
            label="Autoscaler decisions"
            columns={DECISION_COLUMNS}
            rows={scalingDecisions.toReversed()}
            keyOf={({ atMs, slice }) => `${atMs} ${slice}`}
            rowsMax={5}
            empty={
              <Empty title="No decisions yet">
                Each change to the instance count will be listed here with its reason.
              </Empty>
            }
          />
        </Card>
      )}
      <Card title="Routes">
        {urls.length > 0 && (
          <p class="row">
            <span class="faint">On this node:</span>
            {urls.map((url) =>
              url.includes('{') ? (
                <code key={url} class="breakable">
                  {url}
                </code>
              ) : (
                <a key={url} class="breakable" href={url} target="_blank" rel="noreferrer">
                  {url}
                </a>
              ),
            )}
          </p>
        )}
        <Table
          label="Routes"
          columns={ROUTE_COLUMNS}
          rows={[
            ...routes.map((route) => ({ ...route, source: 'blueprint' })),
            ...(status.registeredRoutes ?? []).map((route) => ({ ...route, source: 'code' })),
          ]}
          keyOf={(route) => `${showRoute(route)} ${route.slice} ${route.source}`}
          empty={NO_ROUTE}
        />
      </Card>
    </>
  )
}

function SliceTable({ status: { name, slices, canary }, onChange }: OverviewProps) {
  const actions: Column<SliceSummary> = {
    title: 'Actions',
    kind: 'actions',
    cell: (slice) => (
      <>
        {slice.autoscaling === undefined && (
          <ScaleButton name={name} slice={slice} onChange={onChange} />
        )}
        {canary === undefined && slice.wanted > 0 && (
          <RestartButton name={name} slice={slice.name} onChange={onChange} />
        )}
      </>
    ),
  }
  const columns = useSession().may('administer') ? [...SLICE_COLUMNS, actions] : SLICE_COLUMNS
  return <Table label="Slices" columns={columns} rows={slices} keyOf={(row) => row.name} />
}

const RESTORED_STATES: Partial<Record<ReturnType<typeof shownState>, string>> = {
  healthy: 'is running instead',
  changing: 'is being restored',
  paused: 'stays paused',
}

function FailureNotices({ status }: { readonly status: BlueprintStatus }) {
  const { failure, waitingFor, failedServices = [] } = status
  // `waitingFor` includes the failed services.
  const hasStartingServices = waitingFor.length > failedServices.length
  return (
    <>
      {failure && (
        <FailureNotice failure={failure}>
          {failure.revision !== status.revision && (
            <p>
              The previous version {RESTORED_STATES[shownState(status)] ?? 'is not healthy either'}.
            </p>
          )}
        </FailureNotice>
      )}
      {status.unplaced && <Notice tone="bad">{status.unplaced}</Notice>}
      {status.slices.map(
        ({ name, soleNode }) =>
          soleNode && (
            <Notice key={name} tone="warning">
              All instances of {name} run on {soleNode.node}, and stop if it fails. Next,{' '}
              {withControls(soleNode.advice)}.
            </Notice>
          ),
      )}
      {status.missingJavas?.map((text) => (
        <Notice key={text} tone="bad">
          {text}
        </Notice>
      ))}
      {status.routeWarnings?.map((text) => (
        <Notice key={text}>{text}</Notice>
      ))}
      {failedServices.length > 0 && (
        <Notice tone="bad">Required services failed to start: {failedServices.join(', ')}.</Notice>
      )}
      {hasStartingServices && <Notice>Waiting for {waitingFor.join(', ')} to start.</Notice>}
    </>
  )
}

const SLICE_COLUMNS: readonly Column<SliceSummary>[] = [
  { title: 'Slice', isOptional: true, cell: ({ name }) => name },
  {
    title: 'Artifact',
    cell: ({ artifact, java }) => (
      <div class="row">
        <ArtifactLink artifact={artifact} />
        {java !== undefined && <Badge tone="info">Java {java}</Badge>}
      </div>
    ),
  },
  {
    title: 'Healthy',
    cell: ({ autoscaling, ...counts }) => (
      <div class="row">
        <span>{showHealthy(counts)}</span>
        {autoscaling && (
          <Badge tone="info">
            scales {autoscaling.min} to {autoscaling.max}
          </Badge>
        )}
      </div>
    ),
  },
  { title: 'Requests', kind: 'number', isOptional: true, cell: (row) => showNumber(row.requests) },
  { title: 'Failures', kind: 'number', cell: (row) => showNumber(row.failures) },
]

function ArtifactLink({ artifact }: { readonly artifact: string }) {
  const { groupId, artifactId, version } = parseSliceCoordinates(artifact)
  const mayRead = useSession().maySomewhere('read', { groupId, artifactId })
  if (!mayRead) return <DottedName name={artifact} />
  return (
    <Link href={href`/artifacts/${groupId}/${artifactId}/${version}`}>
      <DottedName name={artifact} />
    </Link>
  )
}

const INSTANCE_COLUMNS: readonly Column<Instance>[] = [
  {
    title: 'Instance',
    sortBy: ({ id }) => id,
    cell: ({ id, blueprint, isCanary }) => (
      <div class="row">
        <Link href={href`/applications/${blueprint}/logs?instance=${id}`} title="Show its log">
          {id}
        </Link>
        {isCanary && <Badge tone="info">canary</Badge>}
      </div>
    ),
  },
  {
    title: 'State',
    sortBy: ({ state }) => state,
    cell: ({ state, reason, lastCrash }) => (
      <>
        <StateBadge state={state} />
        {reason && <div class="faint small">{reason}</div>}
        {lastCrash && lastCrash.reason !== reason && (
          <div class="faint small">
            Last crash <Time ms={lastCrash.atMs} />: {lastCrash.reason}
          </div>
        )}
      </>
    ),
  },
  { title: 'Node', sortBy: ({ node }) => node, cell: ({ node }) => node },
  {
    title: 'Version',
    isOptional: true,
    cell: ({ artifact }) => parseSliceCoordinates(artifact).version,
  },
  { title: 'Started', isOptional: true, cell: (row) => <Time ms={row.startedMs || undefined} /> },
  {
    title: 'Restarts',
    kind: 'number',
    isOptional: true,
    sortBy: (row) => row.restarts,
    cell: (row) => row.restarts,
  },
  {
    title: 'Memory',
    kind: 'number',
    isOptional: true,
    sortBy: (row) => row.memoryBytes,
    cell: (row) => showBytes(row.memoryBytes),
  },
  {
    title: 'CPU time',
    kind: 'number',
    isOptional: true,
    sortBy: (row) => row.cpuMs,
    cell: (row) => showDuration(row.cpuMs),
  },
  {
    title: 'Requests',
    kind: 'number',
    isOptional: true,
    cell: (row) => showNumber(row.requests ?? 0),
  },
]

type ScalingDecision = NonNullable<BlueprintStatus['scalingDecisions']>[number]

const DECISION_COLUMNS: readonly Column<ScalingDecision>[] = [
  { title: 'When', cell: ({ atMs }) => <Time ms={atMs} /> },
  { title: 'Slice', isOptional: true, cell: ({ slice }) => slice },
  {
    title: 'Instances',
    cell: ({ from, to }) => (
      <span class="nowrap">
        {from} → {to}
      </span>
    ),
  },
  { title: 'Reason', cell: ({ reason }) => reason },
]

type ShownRoute = BlueprintStatus['routes'][number] & { readonly source: string }

const ROUTE_COLUMNS: readonly Column<ShownRoute>[] = [
  { title: 'Route', cell: (route) => <code>{showRoute(route)}</code> },
  { title: 'Slice', cell: showTarget },
  { title: 'Declared in', isOptional: true, cell: ({ source }) => source },
]
