// Preloaded into QEMU and the witness's programs by ops/stock-lab: their clocks run SLOWDOWN times slower, and their waits take that much
// longer. An emulated host then seems that much faster, and keeps the agent's fixed timeouts.
// All processes show the same time of day, which equals the real one at ORIGIN (seconds since 1970).
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <sys/time.h>
#include <time.h>

#define SECOND 1000000000LL

// The C library's own function of that name.
#define REAL(name) ({ static typeof(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

// Multiplies the time since the origin. That of a duration or of a monotonic clock is zero: they are far below any time of day.
static struct timespec scale(const struct timespec *time, int times, int divisor)
{
    long long origin = time->tv_sec > ORIGIN / 2 ? ORIGIN * SECOND : 0;
    long long scaled = origin + (time->tv_sec * SECOND + time->tv_nsec - origin) * times / divisor;
    return (struct timespec){ scaled / SECOND, scaled % SECOND };
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = REAL(clock_gettime)(clock, now);
    if (result == 0) *now = scale(now, 1, SLOWDOWN);
    return result;
}

int gettimeofday(struct timeval *now, void *zone)
{
    struct timespec exact;
    clock_gettime(CLOCK_REALTIME, &exact);
    TIMESPEC_TO_TIMEVAL(now, &exact);
    return 0;
}

int poll(struct pollfd *files, nfds_t count, int ms)
{
    return REAL(poll)(files, count, ms > 0 && ms < INT_MAX / SLOWDOWN ? ms * SLOWDOWN : ms);
}

int ppoll(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *signals)
{
    if (!timeout) return REAL(ppoll)(files, count, NULL, signals);
    struct timespec longer = scale(timeout, SLOWDOWN, 1);
    return REAL(ppoll)(files, count, &longer, signals);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline)
{
    struct timespec later = scale(deadline, SLOWDOWN, 1);
    return REAL(pthread_cond_timedwait)(condition, mutex, &later);
}
