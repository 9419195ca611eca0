namespace OrleansGeo.Primitives;

/// <summary>The strengths of PostgreSQL's row locks, the strongest first.</summary>
public enum LockStrength : byte
{
    /// <summary>For a row that is deleted, or that gives up a unique value.</summary>
    Update = 1,

    /// <summary>For any other write.</summary>
    NoKeyUpdate,

    /// <summary>The row stays unchanged.</summary>
    Share,

    /// <summary>The row stays, and keeps its unique values.</summary>
    KeyShare,
}

/// <summary>The rules of <see cref="LockStrength"/>.</summary>
public static class LockStrengths
{
    /// <summary>The length of an array that has each strength as an index.</summary>
    public const int Slots = (int)LockStrength.KeyShare + 1;

    /// <summary>Returns the strength of a message. Older nodes name none, because they know only the strongest.</summary>
    public static LockStrength OrStrongest(this LockStrength named) => named == default ? LockStrength.Update : named;

    /// <summary>True if two transactions cannot have these locks on one key.</summary>
    public static bool ConflictsWith(this LockStrength one, LockStrength other) => one switch
    {
        LockStrength.Update => true,
        LockStrength.NoKeyUpdate => other != LockStrength.KeyShare,
        LockStrength.Share => other is LockStrength.Update or LockStrength.NoKeyUpdate,
        _ => other == LockStrength.Update,
    };

    /// <summary>Returns the clause of SQL that takes a lock.</summary>
    public static string Clause(this LockStrength strength) => strength switch
    {
        LockStrength.Update => "FOR UPDATE",
        LockStrength.NoKeyUpdate => "FOR NO KEY UPDATE",
        LockStrength.Share => "FOR SHARE",
        _ => "FOR KEY SHARE",
    };
}
