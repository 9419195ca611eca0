namespace OrleansGeo;

/// <summary>A function or procedure.</summary>
/// <param name="Id">Its number among the routines with its name, from 1. CREATE OR REPLACE keeps it.</param>
/// <param name="Text">Its CREATE statement in a normal form, without the schema.</param>
/// <param name="Comment">Its comment, or null.</param>
[Encoded]
internal sealed record RoutineSpec(int Id, string Text, string? Comment);
