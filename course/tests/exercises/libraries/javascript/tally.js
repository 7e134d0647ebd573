/* The probe's second file: a global that each node must have for itself, and an error in this file. */
exports.count = 0;

exports.fail = () => exports.missing.length; // exception
