#include "live/windows/powershell.h"

#include "live/exec/child.h"
#include "live/request.h"
#include "live/secret.h"
#include "live/windows/lockout.h"
#include "live/windows/powershell_internal.h"
#include "live/windows/powershell_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define FOR_QUESTIONS 3 /* processes on one node */
#define FOR_ALL       8 /* the same with those for orders */
#define IDLE_MAX                                                                                   \
    2 /* that are kept: older hosts allow a user five shells, and baton needs some too */
#define START_MS    60000   /* for a process to get ready */
#define COMING_MS   1000    /* an order counts on a process that was started so long ago, at most */
#define PATIENCE_MS 3000    /* at most, of a question behind another */
#define GRACE_MS    2000    /* for a question that was cancelled, and beyond a deadline */
#define SPARE_MS    60000   /* until a second process that is idle is ended */
#define IDLE_MS     150000  /* the same for the last one; less than WINRM_LOST_MS */
#define AGE_MS      3600000 /* of a process: it holds memory, and the rights of its login */
#define TICK_MS     50      /* how often jobs that wait are looked at */
#define ERRORS_MIN  16384   /* bytes of standard error that are kept; CLIXML is wordy */

enum worker_state {
    WORKER_STARTING = 0,
    WORKER_IDLE,
    WORKER_BUSY,
};

/* A process, and what it is at. */
struct worker {
    struct server *server;
    struct powershell_process *process;
    enum worker_state state;
    struct powershell_job *job; /* NULL also while it runs a question that was cancelled */
    bool used, retired;
    int64_t began_us;
    struct event *timer; /* ends it */
    struct worker *prev, *next;
};

struct server {
    struct powershells *all;
    char *name;
    struct worker *workers; /* the newest first, so that older ones fall idle */
    struct powershell_job *waiting;
    int64_t start_failed_us;
    struct event *turn;
    struct server *next;
};

struct powershells {
    struct live *live;
    struct server *servers;
};

struct powershell_job {
    struct server *server;
    struct worker *worker; /* NULL: it waits, or has ended */
    bool waits, again;     /* again: a process has died under it once */
    char *script, *input;
    size_t input_len;
    bool acts, urgent, fresh, is_script;
    int64_t began_us, timeout_ms;
    char *share, *share_user, *share_secret; /* NULL: not used, or not configured */
    struct lockout_try try;
    bool trying;
    struct powershell_said said;
    struct event *later;
    struct world_result result;
    char detail[512];
    powershell_done_fn *done;
    void *arg;
    struct powershell_job *prev, *next;
};

static void arm(struct event *timer, int64_t ms)
{
    event_add(timer, &(struct timeval){ms / 1000, ms % 1000 * 1000});
}

static int64_t since_ms(int64_t us)
{
    return (live_now_us() - us) / 1000;
}

static int64_t job_left_ms(const struct powershell_job *job)
{
    int64_t left_ms = job->timeout_ms - since_ms(job->began_us);

    return left_ms > 0 ? left_ms : 0;
}

/* ---- The end of a job ------------------------------------------------------------------------ */

static void job_leave(struct powershell_job *job, enum lockout_answer at_share)
{
    if (job->waits) {
        DL_DELETE(job->server->waiting, job);
    }
    if (job->worker != NULL) {
        job->worker->job = NULL;
    }
    if (job->trying) {
        lockout_end(live_lockout(job->server->all->live), &job->try, at_share);
    }
    job->waits = job->trying = false;
    job->worker = NULL;
}

static void job_end(
    struct powershell_job *job, enum world_outcome outcome, int code, const char *detail)
{
    job_leave(job, LOCKOUT_UNANSWERED);
    snprintf(job->detail, sizeof job->detail, "%s", detail);
    job->result = (struct world_result){.outcome = outcome, .code = code, .detail = job->detail};
    event_active(job->later, EV_TIMEOUT, 0);
}

static void on_job_later(evutil_socket_t fd, short what, void *arg)
{
    struct powershell_job *job = arg;
    struct world_result result = job->result;

    (void)fd;
    (void)what;
    powershell_peek(job, &result);
    job->done(job->arg, &result);
}

/* It fails as the script itself would have, so that a policy sees it fail on all servers alike. */
static void fail_at_share(struct powershell_job *job, int code)
{
    char text[512];

    if (code == POWERSHELL_SHARE_DENIED) {
        snprintf(
            text, sizeof text,
            "%s is denied access to %.100s: Windows does not pass Baton's login on to the share. "
            "Add "
            "the share's own user= and password= to <share>",
            job->server->name, job->share);
    } else {
        snprintf(
            text, sizeof text,
            "%.100s refuses the account %.64s from %s: correct user= of <share>, or its <secret>. "
            "%s",
            job->share, job->share_user, job->server->name,
            lockout_advice(live_lockout(job->server->all->live), job->waits));
    }
    powershell_said_fini(&job->said);
    job_end(job, WORLD_FAIL, 1, text);
    job->said.stream[1].text = strdup(text);
    job->said.stream[1].len = strlen(text);
}

/* Its errors go to the log, and a host may repeat in them what it was told. */
static void blot_share_password(struct powershell_job *job)
{
    char password[SECRET_MAX + 1], why[384];

    if (job->share_secret != NULL && job->said.stream[1].len > 0 &&
        secret_read(
            live_config(job->server->all->live), job->share_secret, password, why, sizeof why)) {
        secret_blot(job->said.stream[1].text, job->said.stream[1].len, password);
    }
    explicit_bzero(password, sizeof password);
}

static void job_answered(struct powershell_job *job, int code)
{
    const char *login = powershell_process_login(job->worker->process);
    struct world_result said;
    char line[256], text[512];

    job_leave(
        job, code == POWERSHELL_SHARE_REFUSED ? LOCKOUT_REFUSED
             : code == 0                      ? LOCKOUT_ACCEPTED
                                              : LOCKOUT_UNANSWERED);
    powershell_peek(job, &said);
    child_last_line(said.err, said.err_len, line, sizeof line);
    snprintf(text, sizeof text, "exit %d%s%s", code, line[0] != '\0' ? ": " : "", line);
    if (code == POWERSHELL_LATE || code == POWERSHELL_OLD) {
        job_end(job, WORLD_UNKNOWN, code, code == POWERSHELL_LATE ? SSH_LATE : SSH_OLD);
    } else if (
        job->share != NULL &&
        (code == POWERSHELL_SHARE_DENIED || code == POWERSHELL_SHARE_REFUSED)) {
        fail_at_share(job, code);
    } else if (code == 0) {
        job_end(job, WORLD_OK, 0, job->fresh ? login : text);
    } else {
        job_end(job, WORLD_FAIL, code, text);
    }
    if (code == POWERSHELL_OLD) {
        live_order_refused(job->server->all->live);
    }
}

/* ---- Processes ------------------------------------------------------------------------------- */

static void worker_close(struct worker *worker, bool given_up)
{
    DL_DELETE(worker->server->workers, worker);
    powershell_process_close(worker->process, given_up);
    event_active(worker->server->turn, EV_TIMEOUT, 0);
    event_free(worker->timer);
    free(worker);
}

static void job_wait(struct powershell_job *job)
{
    job->waits = true;
    DL_APPEND(job->server->waiting, job);
    event_active(job->server->turn, EV_TIMEOUT, 0);
}

/* Jobs that wait fail with it, unless another process can serve them: the host may allow no more.
 */
static void start_failed(struct worker *worker, const char *why)
{
    struct server *server = worker->server;
    struct powershell_job *job, *next;
    const struct worker *other;
    bool served = false;

    worker_close(worker, false);
    server->start_failed_us = live_now_us();
    DL_FOREACH(server->workers, other)
    {
        served = served || (other->state != WORKER_STARTING && !other->retired);
    }
    DL_FOREACH_SAFE(server->waiting, job, next)
    {
        if (!served || job->fresh) {
            job_end(job, WORLD_UNKNOWN, -1, why);
        }
    }
}

/* A process may have died unnoticed while it was idle. Then the job gets a new one: a question
 * always, an order only if it has certainly not begun. */
static void worker_died(struct worker *worker, const struct powershell_end *end)
{
    struct powershell_job *job = worker->job;
    bool given_up = job != NULL && job->acts && !end->not_begun;

    if (job != NULL && worker->used && !job->again && !end->begun && !given_up) {
        job_leave(job, LOCKOUT_UNANSWERED);
        job->again = true;
        job_wait(job);
    } else if (job != NULL) {
        job_end(job, WORLD_UNKNOWN, -1, end->why);
    }
    worker_close(worker, given_up);
}

/* Those that no job waits for. */
static int count_idle(const struct server *server)
{
    const struct worker *worker;
    int count = 0;

    DL_FOREACH(server->workers, worker)
    {
        count += worker->state == WORKER_IDLE;
    }
    return server->waiting == NULL ? count : 0;
}

/* An order that failed may have left files open, which only the end of its process closes. */
static void on_worker_end(void *arg, const struct powershell_end *end)
{
    struct worker *worker = arg;
    struct powershell_job *job = worker->job;

    if (end->why != NULL && worker->state == WORKER_STARTING) {
        start_failed(worker, end->why);
        return;
    }
    if (end->why != NULL) {
        worker_died(worker, end);
        return;
    }
    worker->used = worker->state == WORKER_BUSY;
    if (job != NULL) {
        worker->retired = worker->retired || (job->acts && end->code == 1);
        job_answered(job, end->code);
    }
    if (worker->retired || since_ms(worker->began_us) >= AGE_MS ||
        count_idle(worker->server) >= IDLE_MAX) {
        worker_close(worker, false);
        return;
    }
    worker->state = WORKER_IDLE;
    arm(worker->timer, worker->server->workers == worker ? IDLE_MS : SPARE_MS);
    event_active(worker->server->turn, EV_TIMEOUT, 0);
}

static void on_worker_timer(evutil_socket_t fd, short what, void *arg)
{
    struct worker *worker = arg;
    char why[256];

    (void)fd;
    (void)what;
    if (worker->state == WORKER_STARTING) {
        snprintf(
            why, sizeof why,
            "PowerShell on %s did not start within %d s: is the server overloaded?",
            worker->server->name, START_MS / 1000);
        start_failed(worker, why);
    } else {
        worker_close(worker, false);
    }
}

static void worker_start(struct server *server, const struct config_node *node)
{
    struct live *live = server->all->live;
    struct worker *worker;

    DL_FOREACH(server->workers, worker)
    {
        if (worker->state == WORKER_IDLE) {
            arm(worker->timer, SPARE_MS);
        }
    }
    worker = calloc(1, sizeof *worker);
    worker->server = server;
    worker->began_us = live_now_us();
    worker->timer = event_new(live_base(live), -1, 0, on_worker_timer, worker);
    arm(worker->timer, START_MS);
    DL_PREPEND(server->workers, worker);
    worker->process = powershell_process_open(live, node, on_worker_end, worker);
}

/* ---- Who runs next --------------------------------------------------------------------------- */

/* False: it has to wait, or has ended. */
static bool may_log_in_at_share(struct powershell_job *job, char password[SECRET_MAX + 1])
{
    struct live *live = job->server->all->live;
    enum lockout_verdict verdict;
    char why[384];

    if (!secret_read(live_config(live), job->share_secret, password, why, sizeof why)) {
        job_end(job, WORLD_FAIL, 1, why);
        return false;
    }
    job->try = lockout_try(
        LOCKOUT_SHARE, job->share_user, password, job->server->name, live_wall_ms(live));
    verdict = lockout_begin(live_lockout(live), &job->try);
    job->trying = verdict == LOCKOUT_GO;
    if (verdict == LOCKOUT_NO) {
        fail_at_share(job, POWERSHELL_SHARE_REFUSED);
    }
    return job->trying;
}

static void job_run(struct powershell_job *job, struct worker *worker)
{
    int64_t kill_ms = job->acts && !job->is_script ? -1 : job_left_ms(job) + GRACE_MS;
    char password[SECRET_MAX + 1] = "", *request;
    size_t len;

    if (job->share_user == NULL || may_log_in_at_share(job, password)) {
        DL_DELETE(job->server->waiting, job);
        job->waits = false;
        job->worker = worker;
        worker->job = job;
        worker->state = WORKER_BUSY;
        event_del(worker->timer);
        request = powershell_text_request(
            job->script, job->input, job->input_len, password, kill_ms, &len);
        powershell_process_ask(worker->process, request, len, &job->said);
        explicit_bzero(request, len);
        free(request);
    }
    explicit_bzero(password, sizeof password);
}

static struct worker *idle_for(const struct powershell_job *job)
{
    struct worker *worker;

    DL_FOREACH(job->server->workers, worker)
    {
        if (worker->state == WORKER_IDLE && (!job->fresh || worker->began_us >= job->began_us)) {
            break;
        }
    }
    return worker;
}

/* Does this job need one more process? `ahead`: so many urgent ones wait before it. */
static bool needs_another(const struct powershell_job *job, int ahead)
{
    int64_t patience_ms = job->timeout_ms / 3 < PATIENCE_MS ? job->timeout_ms / 3 : PATIENCE_MS;
    const struct worker *worker;
    int count = 0, starting = 0, coming = 0;

    DL_FOREACH(job->server->workers, worker)
    {
        count += !worker->retired;
        if (worker->state == WORKER_STARTING) {
            starting++;
            coming += worker->began_us >= job->began_us - (job->fresh ? 0 : COMING_MS * 1000);
        }
    }
    if (count == 0) {
        return true;
    }
    if (idle_for(job) != NULL || since_ms(job->server->start_failed_us) < COMING_MS) {
        return false;
    }
    if (job->urgent) {
        return coming <= ahead && count < FOR_ALL;
    }
    return starting == 0 && count < FOR_QUESTIONS && since_ms(job->began_us) >= patience_ms;
}

static void serve_jobs(struct server *server, bool urgent)
{
    const struct config_node *node = live_node(server->all->live, server->name);
    struct powershell_job *job, *next;
    struct worker *worker;
    int ahead = 0;

    DL_FOREACH_SAFE(server->waiting, job, next)
    {
        if (job->urgent != urgent) {
            continue;
        }
        if (node == NULL || !config_node_is_windows(node)) {
            job_end(job, WORLD_UNKNOWN, -1, "the node is gone from the configuration");
        } else if ((worker = idle_for(job)) != NULL) {
            job_run(job, worker);
        } else if (needs_another(job, ahead++)) {
            worker_start(server, node);
        }
    }
}

static void on_server_turn(evutil_socket_t fd, short what, void *arg)
{
    struct server *server = arg;

    (void)fd;
    (void)what;
    serve_jobs(server, true);
    serve_jobs(server, false);
    if (server->waiting != NULL) {
        arm(server->turn, TICK_MS);
    }
}

/* ---- Jobs ------------------------------------------------------------------------------------ */

static struct server *server_of(struct powershells *all, const char *name)
{
    struct server *server;

    LL_FOREACH(all->servers, server)
    {
        if (strcmp(server->name, name) == 0) {
            return server;
        }
    }
    server = calloc(1, sizeof *server);
    server->all = all;
    server->name = strdup(name);
    server->turn = event_new(live_base(all->live), -1, 0, on_server_turn, server);
    LL_PREPEND(all->servers, server);
    return server;
}

static void name_share(struct powershell_job *job, const char *group)
{
    const struct config *config = live_config(job->server->all->live);

    for (int i = 0; group != NULL && i < config->n_groups; i++) {
        const struct config_group *one = &config->group[i];

        if (strcmp(one->name, group) == 0 && one->share != NULL) {
            job->share = strdup(one->share);
            job->share_user = one->share_user != NULL ? strdup(one->share_user) : NULL;
            job->share_secret = one->share_user != NULL ? strdup(one->share_secret) : NULL;
        }
    }
}

struct powershell_job *powershell_start(
    struct powershells *all, const struct world_request *wanted, const struct ssh_order *order,
    powershell_done_fn *done, void *arg, char *why, size_t why_size)
{
    struct powershell_job *job = calloc(1, sizeof *job);
    bool acts = wanted->acts && wanted->u.exec.asks == NULL;
    struct powershell_script script = {wanted->u.exec.argv, order, acts, NULL, NULL};
    size_t max = wanted->u.exec.output_max;
    struct baton_error error;

    job->server = server_of(all, wanted->u.exec.node);
    job->later = event_new(live_base(all->live), -1, 0, on_job_later, job);
    if (wanted->u.exec.share) {
        name_share(job, wanted->group);
        script.share = job->share;
        script.share_user = job->share_user;
    }
    if (powershell_text_script(&script, &job->script, &error) != BATON_OK) {
        snprintf(why, why_size, "%s: %.320s", job->server->name, error.text);
        powershell_stop(job);
        return NULL;
    }
    if (wanted->u.exec.input_len > 0) {
        job->input_len = wanted->u.exec.input_len;
        job->input = memcpy(malloc(job->input_len), wanted->u.exec.input, job->input_len);
    }
    job->acts = acts;
    job->fresh = wanted->u.exec.fresh;
    job->urgent = wanted->acts || job->fresh || wanted->u.exec.urgent;
    job->is_script = powershell_text_is_script(wanted->u.exec.argv);
    job->began_us = live_now_us();
    job->timeout_ms = wanted->timeout_ms;
    job->said.max[0] = max;
    job->said.max[1] = max > ERRORS_MIN ? max : ERRORS_MIN;
    job->said.heard = wanted->u.exec.heard;
    job->said.heard_arg = wanted->u.exec.heard_arg;
    job->done = done;
    job->arg = arg;
    job_wait(job);
    return job;
}

void powershell_peek(struct powershell_job *job, struct world_result *result)
{
    const struct powershell_said *said = &job->said;

    powershell_said_decode(&job->said);
    blot_share_password(job);
    result->out = said->stream[0].text != NULL ? said->stream[0].text : "";
    result->out_len = said->stream[0].len;
    result->err = said->stream[1].text != NULL ? said->stream[1].text : "";
    result->err_len = said->stream[1].len;
    result->cut = said->cut;
}

/* A question that is cancelled may run to its end, which saves the start of another process. */
void powershell_stop(struct powershell_job *job)
{
    struct worker *worker = job != NULL ? job->worker : NULL;

    if (job == NULL) {
        return;
    }
    job_leave(job, LOCKOUT_UNANSWERED);
    if (worker != NULL && !job->acts && job_left_ms(job) > TICK_MS) {
        powershell_process_deafen(worker->process);
        arm(worker->timer, job_left_ms(job) < GRACE_MS ? job_left_ms(job) : GRACE_MS);
    } else if (worker != NULL) {
        worker_close(worker, job->acts);
    }
    if (job->input != NULL) {
        explicit_bzero(job->input, job->input_len);
    }
    event_free(job->later);
    powershell_said_fini(&job->said);
    free(job->script);
    free(job->input);
    free(job->share);
    free(job->share_user);
    free(job->share_secret);
    free(job);
}

/* ---- All of them ----------------------------------------------------------------------------- */

struct powershells *powershells_new(struct live *live)
{
    struct powershells *all = calloc(1, sizeof *all);

    all->live = live;
    return all;
}

void powershells_forget(struct powershells *all)
{
    struct worker *worker, *next;

    for (struct server *server = all != NULL ? all->servers : NULL; server != NULL;
         server = server->next) {
        DL_FOREACH_SAFE(server->workers, worker, next)
        {
            worker->retired = true;
            if (worker->job == NULL) {
                worker_close(worker, false);
            }
        }
    }
}

void powershells_free(struct powershells *all)
{
    struct server *server, *next;

    if (all == NULL) {
        return;
    }
    powershells_forget(all);
    LL_FOREACH_SAFE(all->servers, server, next)
    {
        event_free(server->turn);
        free(server->name);
        free(server);
    }
    free(all);
}
