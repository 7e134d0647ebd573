/* One table must not mix two scales of points. So grading one student may require grading the whole class
 * again. Such a renewal must take nothing away from the other students. */
#ifndef ORDEM_RENEWAL_H
#define ORDEM_RENEWAL_H

#include "course/grade/task/points.h"

struct renewal {
    const cJSON *earlier;           /* the gradebook before the renewal */
    const struct roster *requested; /* the students that the teacher has asked to grade */
};

/* The class has no record of a deadline that one student got with --due. So this function extends the
 * deadline of each student who was not late. A student whose code has changed since fails renewal_check. */
void renewal_keep_extensions(const struct renewal *renewal, struct roster *roster);

/* ERROR_CONFIG with the student and the cause, unless each of the other students has the same code, the same
 * lateness and at least the earlier points. `grades` has one for each row of the roster. */
int renewal_check(const struct renewal *renewal, const struct grading *grading, const struct roster *roster,
                  const struct grade *grades, struct error *error);

/* The name of a student who has points in the earlier gradebook, and is not requested; or nullptr. */
const char *renewal_find_other(const struct renewal *renewal);

#endif
