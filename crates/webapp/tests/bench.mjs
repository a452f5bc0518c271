// Measures times, traffic and memory. It runs like the tests, with `node --test`.
import { execFileSync, execSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { club, staticHost } from './native.mjs'
import { Phone } from './phone.mjs'

// Chromium's own throttling leaves workers out, so this stops the whole renderer for 6 ms of every 8.
const THROTTLE = `
  const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  const signal = (name) => process.argv.slice(1).forEach((id) => { try { process.kill(id, name) } catch {} })
  for (;;) { signal('SIGSTOP'); pause(6); signal('SIGCONT'); pause(2) }`
const pgrep = (...words) => `${execFileSync('pgrep', words)}`.trim().split('\n')
const renderers = (phone) => pgrep('-g', ...pgrep('-of', phone.profile), '-f', 'type=renderer')

async function timed(step, runs = 1) {
  const times = []
  while (times.length < runs) {
    const start = performance.now()
    await step()
    times.push(Math.round(performance.now() - start))
  }
  return times.sort((a, b) => a - b)[runs >> 1]
}

for (const slowdown of [1, 4])
  test(`CPU slowed ${slowdown} times`, async (t) => {
    const host = Object.assign(await staticHost(t), { bytesPerMs: 1250 })
    const { mirror, ada, invite } = await club(t, host.url)
    for (let number = 0; number < 30; number++) await ada.run('post', `Post ${number}`)
    const link = await invite()
    const phone = new Phone(t)
    await phone.open(new URL('/blank', host.url).href)
    const throttle = slowdown > 1 ? spawn(process.execPath, ['-e', THROTTLE, ...renderers(phone)]) : undefined
    t.after(() => throttle?.kill())
    const figures = {}
    figures.invitationMs = await timed(() => phone.open(link).then(() => phone.page.locator('[name=name]').waitFor()))
    figures.firstPostMs = figures.invitationMs + await timed(async () => {
      await phone.page.fill('[name=name]', 'Bea')
      await phone.page.click('[data-text=join]')
      await phone.post('Hello')
      await phone.sent()
    })
    figures.downloadBytes = host.sentBytes
    await phone.go('/')
    await phone.sees('Post 29')
    await sleep(20_000)
    figures.pageResponseMs = await timed(() => phone.page.evaluate(async () => (await (await fetch('_/')).text()).length), 11)
    figures.pageLoadMs = await timed(() => phone.go('/'), 11)
    if (slowdown === 1) {
      const transferred = () => [...`${execSync(`ss -tin dport = :${mirror.url.port}`)}`.matchAll(/bytes_(?:sent|received):(\d+)/g)].reduce((sum, match) => sum + Number(match[1]), 0)
      await sleep(30_000)
      const before = transferred()
      await sleep(120_000)
      figures.idleBytesPerMinute = (transferred() - before) / 2
      figures.rendererKilobytes = Math.max(...renderers(phone).map((id) => readFileSync(`/proc/${id}/status`, 'utf8').match(/RssAnon:\s*(\d+)/)[1]))
    }
    figures.startMs = await timed(() => phone.page.reload().then(() => phone.page.waitForFunction(() => document.querySelector('main').hidden)), 5)
    t.diagnostic(JSON.stringify(figures))
  })
