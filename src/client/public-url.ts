import { whoAmI } from '../api-types/users.ts'
import { callApi } from './api.ts'
import { plain } from './plain.ts'
import type { Server } from './server.ts'

/** Returns the URL to print for links and build files: `public_url`, if the server has one. */
export async function fetchPublicUrl(server: Server): Promise<string> {
  const me = await callApi(server, whoAmI)
  const publicUrl = me.ok ? me.value.publicUrl : undefined
  return plain(publicUrl || server.url)
}
