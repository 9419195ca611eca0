namespace OrleansGeo.Primitives;

/// <summary>The kinds of writes that fire triggers. Each number is the position of its bit in <c>pg_trigger.tgtype</c>.</summary>
public enum TriggerEvent : byte
{
    /// <summary>INSERT.</summary>
    Insert = 2,

    /// <summary>DELETE.</summary>
    Delete = 3,

    /// <summary>UPDATE.</summary>
    Update = 4,

    /// <summary>TRUNCATE.</summary>
    Truncate = 5,
}
