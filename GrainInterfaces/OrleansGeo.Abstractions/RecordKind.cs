namespace OrleansGeo;

/// <summary>The objects that the catalog stores in the record of a table. Only a table has rows.</summary>
internal enum RecordKind : byte
{
    /// <summary>A table or a sequence.</summary>
    Table = 1,
    View,

    /// <summary>The functions and procedures with one name.</summary>
    Routines,

    /// <summary>An enum or a domain.</summary>
    Type,
}
