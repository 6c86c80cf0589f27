/** The router of applications by itself: at the port in its second argument, before a program at the port in its first one. */
import { HttpRouter } from '../../../src/routing/proxy/router.http.ts'

const router = new HttpRouter()
const target = { instance: 'web.1', port: Number(process.argv[2]), isLeaving: false }
const route = { path: '/shop/*', blueprint: 'shop', slice: 'web', targets: [target] }
router.use({ version: '1', hop: 'secret', routes: [route] })
await router.listen('127.0.0.1', Number(process.argv[3]))
