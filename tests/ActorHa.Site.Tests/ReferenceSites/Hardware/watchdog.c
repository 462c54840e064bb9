// watchdog SOCKET DEVICE SYSFS EXPIRIES: the driver of the lab's watchdog in a host that has no kernel of its own.
// It mounts a FUSE file at DEVICE, and passes each opening, write and ioctl on to the timer at SOCKET (LabWatchdog.cs).
// The behaviour is that of drivers/watchdog/watchdog_dev.c with nowayout: one opener at a time, and a closing feeds the timer.
// With 2 EXPIRIES, the reset comes after twice the timeout, as with Intel's TCO timer (drivers/watchdog/iTCO_wdt.c).
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

static int fuse, timer, is_open, is_running, expiries, timeout = 60;

static void check(int is_good, const char *step) {
  if (is_good) return;
  perror(step);
  exit(1);
}

static void tell_timer(const char *line) {
  char answer[64];
  check(dprintf(timer, "%s\n", line) > 0 && read(timer, answer, sizeof answer) > 0, "the timer");
}

// A reader must never find the attribute empty.
static void set_attribute(const char *name, const char *value) {
  FILE *file = fopen(".new", "w");
  check(file && fprintf(file, "%s\n", value) > 0 && fclose(file) == 0 && rename(".new", name) == 0, name);
}

static void reply(const struct fuse_in_header *request, int error, const void *body, size_t size) {
  struct fuse_out_header header = { .len = sizeof header + size, .error = -error, .unique = request->unique };
  writev(fuse, (struct iovec[]){ { &header, sizeof header }, { (void *)body, size } }, 2);
}

static void open_device(const struct fuse_in_header *request) {
  if (is_open) return reply(request, EBUSY, NULL, 0);
  tell_timer(is_running ? "feed" : "open");
  is_open = is_running = 1;
  set_attribute("state", "active");
  reply(request, 0, &(struct fuse_open_out){ .open_flags = FOPEN_DIRECT_IO }, sizeof(struct fuse_open_out));
}

static void control(const struct fuse_in_header *request, const struct fuse_ioctl_in *call) {
  struct { struct fuse_ioctl_out head; union { struct watchdog_info info; int seconds; }; } result = { 0 };
  char line[32];
  if (call->cmd == WDIOC_SETTIMEOUT) {
    timeout = *(const int *)(call + 1);
    sprintf(line, "timeout %d", timeout * expiries);
    tell_timer(line);
    sprintf(line, "%d", timeout);
    set_attribute("timeout", line);
  }
  if (call->cmd == WDIOC_GETSUPPORT)
    result.info = (struct watchdog_info){ WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE | WDIOF_KEEPALIVEPING, 0, "wdat_wdt" };
  else if (call->cmd == WDIOC_SETTIMEOUT || call->cmd == WDIOC_GETTIMEOUT) result.seconds = timeout;
  else return reply(request, EOPNOTSUPP, NULL, 0);
  reply(request, 0, &result, sizeof result.head + call->out_size);
}

static void answer(const struct fuse_in_header *request) {
  const void *body = request + 1;
  struct fuse_init_out version = { .major = 7, .minor = 31, .max_write = 4096 };
  struct fuse_attr_out file = { .attr_valid = 3600, .attr = { .ino = 1, .mode = S_IFREG | 0600, .nlink = 1 } };
  switch (request->opcode) {
    case FUSE_INIT: return reply(request, 0, &version, sizeof version);
    case FUSE_GETATTR: return reply(request, 0, &file, sizeof file);
    case FUSE_STATFS: return reply(request, 0, &(struct fuse_statfs_out){ 0 }, sizeof(struct fuse_statfs_out));
    case FUSE_OPEN: return open_device(request);
    case FUSE_IOCTL: return control(request, body);
    case FUSE_WRITE:
      tell_timer("feed");
      return reply(request, 0, &(struct fuse_write_out){ ((const struct fuse_write_in *)body)->size, 0 }, sizeof(struct fuse_write_out));
    case FUSE_RELEASE:
      tell_timer("feed");
      is_open = 0;
      return reply(request, 0, NULL, 0);
    case FUSE_FORGET: case FUSE_INTERRUPT: return;
    default: return reply(request, ENOSYS, NULL, 0);
  }
}

int main(int count, char **words) {
  static char request[1 << 16] __attribute__((aligned(8)));
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  char options[80];
  check(count == 5 && chdir(words[3]) == 0, "SYSFS");
  expiries = atoi(words[4]);
  strncpy(address.sun_path, words[1], sizeof address.sun_path - 1);
  timer = socket(AF_UNIX, SOCK_STREAM, 0);
  check(connect(timer, (struct sockaddr *)&address, sizeof address) == 0, words[1]);
  fuse = open("/dev/fuse", O_RDWR);
  sprintf(options, "fd=%d,rootmode=%o,user_id=0,group_id=0", fuse, S_IFREG);
  check(mount("watchdog", words[2], "fuse", 0, options) == 0 && daemon(1, 0) == 0, words[2]);
  // A real driver never waits for a processor.
  setpriority(PRIO_PROCESS, 0, -20);
  for (;;) {
    if (read(fuse, request, sizeof request) > 0) answer((const struct fuse_in_header *)request);
    else if (errno == ENODEV) return 0;
  }
}
