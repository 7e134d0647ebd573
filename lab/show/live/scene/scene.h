/* Scenes: the text files that `lab live` plays. docs/live.md describes the format. This module only
 * parses: scene.c the file, and cue.c a single action. */
#ifndef ORDEM_SCENE_H
#define ORDEM_SCENE_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "common/json/document.h"
#include "lab/plan/part_plan.h"

#include <limits.h>

#define SCENE_CARDS_MAX    7  /* of an exercise; a part has one less, because its cards are wider */
#define SCENE_MEMBERS_MAX  32 /* the cards of `lab play`, which has no page; each is a bit of an unsigned */
#define SCENE_ANSWERS_MAX  6
#define SCENE_PROGRAMS_MAX 200
#define SCENE_NAME_MAX     32  /* bytes of a name or a key, with the NUL */
#define SCENE_TEXT_MAX     128 /* bytes of a command as the page shows it: "x = 1" */
#define SCENE_NO_CARD      (-1)

/* How far a node's clock may be from the true time, and how fast it may drift (parts per million). */
#define SCENE_LEAD_MS_MAX   (24 * 3600 * 1000)
#define SCENE_DRIFT_PPM_MAX 500000

/* A text in both languages. */
struct phrase {
    char english[400], portuguese[400];
};

enum cue_verb {
    CUE_STEP,

    /* These move a message. */
    CUE_LET,
    CUE_LOSE,
    CUE_DUPLICATE,
    CUE_REPEAT, /* a message that has arrived arrives again */

    /* These act on the processes. */
    CUE_HOLD, /* `flow` is a hold with an empty list */
    CUE_REQUEST,
    CUE_TIME,
    CUE_KILL,
    CUE_START,
    CUE_CUT, /* `heal` is a cut with an empty list */
    CUE_WAIT,
    CUE_LULL,
    CUE_CALM,

    /* These are for the class, and for the scene's author. */
    CUE_ASK,
    CUE_ANSWER,
    CUE_CHOOSE,
    CUE_EXPECT,
    CUE_EXPECT_MESSAGE, /* a message is in transit */
    CUE_EXPECT_ANSWERED,
    CUE_EXPECT_VIOLATED,
    CUE_EXPECT_KEPT
};

/* One line of a scene, or one action of the teacher. Fields that the line does not give are empty. */
struct cue {
    enum cue_verb verb;
    unsigned line;        /* 0 for an action of the teacher */
    struct phrase phrase; /* the text of a step, a question or an answer; otherwise the line itself */
    int card;             /* the process that the cue applies to, or the receiver of its message */

    /* A kind of message, or of request: SET, GET, PRINT, login, channel, publish. */
    char kind[SCENE_NAME_MAX];
    /* "x = 1"; the comma-separated names of a hold or a cut; a guarantee; a timer; or fields: "term=1". */
    char text[SCENE_TEXT_MAX];

    char from[SCENE_NAME_MAX];  /* the sender of a message, or the user of the chat */
    char key[SCENE_NAME_MAX];   /* in the chat: the channel */
    char value[88];             /* in the chat: the post */
    char label[SCENE_NAME_MAX]; /* a message's seq or ballot */
    int64_t id;                 /* selects one message on the board; only the page sends ids */
    int64_t rank;               /* selects the second oldest message that matches, or a later one */
    int64_t after;              /* a kill waits for so many actions of the node's next step */
    int64_t events;             /* of a lull */
    bool is_holding;            /* the messages that are under way do not arrive in this lull */
    bool is_delivering;         /* they arrive in this calm ending, even if the level loses messages */
    bool all;                   /* the cue moves all messages that match */
    bool is_right;              /* of an answer */
};

/* A file of the solution. */
struct scene_program {
    char *name;        /* owned; relative to the scene */
    bool is_contained; /* the scene has its text, in the lines that begin with "|" */
    struct buffer text;
};

/* A scene plays either a part or an exercise. */
struct scene {
    char *path; /* owned; for free play, the name of the part or the exercise */
    bool is_free_play;
    struct phrase title;
    struct part_member cards[SCENE_MEMBERS_MAX]; /* the processes that the page shows */
    int card_count;

    const struct part_plan *plan; /* nullptr for an exercise */
    unsigned members[MEMBER_KINDS];
    const char *quorum;             /* the chat's QUORUM */
    char rule[1024], replaces[128]; /* a student's file or folder, and the source that the file replaces */
    char version[SCENE_NAME_MAX];   /* of the lab that saved that folder; empty up to 2.0.0 */

    char exercise[1024];            /* a name, or a folder */
    char algorithm[SCENE_NAME_MAX]; /* may be empty */
    char level[SCENE_NAME_MAX];     /* may be empty */
    char givens[SCENE_CARDS_MAX][SCENE_TEXT_MAX];
    int clock_leads_ms[SCENE_CARDS_MAX], clock_drifts_ppm[SCENE_CARDS_MAX];
    int start_ms;  /* how much later than usual the true time begins */
    uint32_t seed; /* of the nodes' random numbers */
    struct scene_program programs[SCENE_PROGRAMS_MAX];
    size_t program_count;
    bool is_confined; /* the programs run in a sandbox; foreign_code.h decides that */

    struct cue *cues; /* owned; the first is a step */
    size_t count, capacity;
    unsigned steps;
};

/* Parses a whole scene. Adds "PATH:LINE: …" to the empty `mistakes` for each mistake, and returns true if
 * there is none. The caller frees the scene in both cases. */
bool scene_parse(struct scene *scene, const char *path, struct text text, struct buffer *mistakes);

/* Gives the scene a card for each process of the part that can hold messages. The caller has set `members`.
 * Returns false if there are more than `most`. */
bool scene_add_cards(struct scene *scene, const struct part_plan *plan, int most);

/* Parses one action for this scene's processes. */
int scene_parse_action(const struct scene *scene, struct text line, struct cue *cue, struct error *error);

/* The index of a process in `cards`, or SCENE_NO_CARD. */
int scene_find_card(const struct scene *scene, struct text name);

/* The name of its part or its exercise. */
const char *scene_subject(const struct scene *scene);

/* The path of a file that the scene names. Returns `path`. */
char *scene_locate(const struct scene *scene, const char *name, char path[PATH_MAX]);

static inline bool scene_is_exercise(const struct scene *scene)
{
    return scene->plan == nullptr;
}

static inline bool scene_is_chat(const struct scene *scene)
{
    return scene->plan != nullptr && part_is_chat(scene->plan);
}

static inline bool scene_is_paxos(const struct scene *scene)
{
    return scene->plan != nullptr && part_is_paxos(scene->plan);
}

static inline bool cue_moves_message(const struct cue *cue)
{
    return cue->verb >= CUE_LET && cue->verb <= CUE_REPEAT;
}

static inline bool cue_is_expectation(const struct cue *cue)
{
    return cue->verb >= CUE_EXPECT;
}

/* False for a question about the value of a key, and for all other cues. */
static inline bool cue_asks_in_words(const struct cue *cue)
{
    return cue->verb == CUE_ASK && cue->card == SCENE_NO_CARD;
}

void scene_free(struct scene *scene);

/* The text in the current language. */
const char *phrase_choose(const struct phrase *phrase);

/* Returns {"en": …, "pt": …}. */
cJSON *phrase_describe(const struct phrase *phrase);

#endif
