/* Check writes the position of each passed assertion to a file, to report it after a crash. That
 * would take most of the time of a test with millions of assertions, so later ones are sampled. */

#define MARKS_MAX 1000

void __real__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line);

void __wrap__mark_point(const char *file, int line)
{
    static _Thread_local unsigned count;

    if (++count < MARKS_MAX || count % MARKS_MAX == 0) {
        __real__mark_point(file, line);
    }
}
