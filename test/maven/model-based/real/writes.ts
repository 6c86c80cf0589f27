/** The requests that add and remove files. */
import {
  addressOf,
  bytesOf,
  coordinatesOf,
  EXTENSIONS,
  metadataOf,
  PROXY,
  pathOf,
} from '../universe.ts'
import type { Server } from './server.ts'

export const WRITES = {
  async put(server: Server, step) {
    return (await server.send(step.by, 'PUT', `/repository/${addressOf(step)}`, bytesOf(step)))
      .status
  },

  async putMetadata(server: Server, { by, repository, artifact, version }) {
    const path = `/repository/${addressOf({ repository, artifact })}/maven-metadata.xml`
    return (await server.send(by, 'PUT', path, metadataOf(artifact, [version]))).status
  },

  async uploadForm(server: Server, step) {
    const form = new FormData()
    for (const [at, extension] of EXTENSIONS.entries()) {
      form.set(`maven2.asset${at + 1}.extension`, extension)
      form.set(`maven2.asset${at + 1}`, new Blob([bytesOf({ ...step, extension })]))
    }
    const path = `/service/rest/v1/components?repository=${step.repository}`
    return (await server.send(step.by, 'POST', path, form)).status
  },

  /** The method that slices call. */
  async callDeploy(server: Server, step) {
    const { repository, artifact, extension, version } = step
    const input = {
      repository,
      artifact: `${artifact}:${extension}:${version}`,
      content: bytesOf(step).toString('base64'),
    }
    const { ok } = await server.send(
      'admin',
      'POST',
      '/api/v1/call/artifact-repo/deploy',
      JSON.stringify(input),
    )
    return ok ? 'stored' : 'refused'
  },

  async importBatch(server: Server, step) {
    const bytes = bytesOf(step)
    const file = {
      repository: step.repository,
      path: pathOf(step),
      sizeBytes: bytes.length,
      headers: {},
    }
    const body = new Blob([JSON.stringify({ files: [file] }), '\n', bytes])
    const { status, json } = await server.send('admin', 'PUT', '/api/v1/import/files', body)
    return json.outcomes?.[0] ?? status
  },

  async importIntoProxy(server: Server, step, { upstream }) {
    const path = `/repository/${PROXY}/${pathOf(step)}`
    const headers = { 'Aether-Origin': upstream.url }
    return (await server.send(step.by, 'PUT', path, bytesOf(step), headers)).status
  },

  async promote(server: Server, step) {
    const input = { artifact: coordinatesOf(step), from: step.repository, to: step.to }
    return (await server.call(step.by, 'promote', input)).ok ? 'promoted' : 'refused'
  },

  async delete(server: Server, step) {
    const { ok, status } = await DELETES[step.via](server, step)
    return ok ? 'deleted' : status
  },

  async restore(server: Server, step) {
    const { json } = await server.call(step.by, 'restore', targetOf(step))
    return json.items > 0 ? 'restored' : 'refused'
  },

  async purge(server: Server, step) {
    const { json } = await server.call(step.by, 'purge', targetOf(step))
    return { files: json.files ?? 0 }
  },

  /** The rule is set only meanwhile, so that the nodes do not apply it by themselves. */
  async cleanUp(server: Server, { repository }) {
    await server.api('PATCH', `repositories/${repository}`, { keepVersions: 1 })
    const { listed } = await server.api('POST', 'services/artifact-repo/clean-up', { repository })
    await server.api('PATCH', `repositories/${repository}`, { keepVersions: null })
    return listed.map(({ artifact }) => artifact).sort()
  },
}

const DELETES = {
  http: (server, step) =>
    server.send(step.by, 'DELETE', `/repository/${addressOf(step)}${step.extension ? '' : '/'}`),
  command: (server, step) => server.call(step.by, 'delete', targetOf(step)),
  modules: (server, step) => server.call(step.by, 'delete', { ...targetOf(step), modules: true }),
  purge: (server, step) => server.call(step.by, 'delete', { ...targetOf(step), purge: true }),
  /** The id is made up as a search gives it, since a script may have kept it from earlier. */
  nexus(server, step) {
    const id = Buffer.from(`${step.repository}:${targetOf(step).target}`).toString('base64url')
    return server.send(
      step.by,
      'DELETE',
      `/service/rest/v1/${step.extension ? 'assets' : 'components'}/${id}`,
    )
  },
}

function targetOf(place) {
  return {
    repository: place.repository,
    target: place.extension ? pathOf(place) : coordinatesOf(place),
  }
}
