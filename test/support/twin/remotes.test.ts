import { describeRemotes } from '../conformance/remotes.ts'
import { RemotesTwin } from './remotes.ts'

describeRemotes('RemotesTwin', async () => {
  const remotes = new RemotesTwin()
  const elsewhere = 'https://elsewhere.example'
  return {
    remotes,
    remote: { url: 'https://upstream.example/maven2' },
    requests: remotes.requests,
    answer: (path, reply) => remotes.answer(path, reply),
    elsewhere: {
      url: elsewhere,
      requests: remotes.requests,
      answer: (path, reply) => remotes.answer(`${elsewhere}/${path}`, reply),
    },
    close: async () => {},
  }
})
