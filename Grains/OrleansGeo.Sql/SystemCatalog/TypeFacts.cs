namespace OrleansGeo.Sql;

/// <summary>The properties that pg_type and pg_attribute show of a type in PostgreSQL. Rows are stored differently here.</summary>
internal static class TypeFacts
{
    public const long DefaultCollationOid = 100;
    public const long CCollationOid = 950;

    /// <summary>Returns the bytes of a value, or a negative number if they vary.</summary>
    public static int LengthOf(SqlType type) => type.Kind switch
    {
        TypeKind.Unknown => -2,
        TypeKind.Boolean or TypeKind.Letter => 1,
        TypeKind.SmallInt => 2,
        TypeKind.Integer or TypeKind.Real or TypeKind.Date or TypeKind.Void or (>= TypeKind.RegType and <= TypeKind.RegProc) => 4,
        TypeKind.BigInt or TypeKind.Double or TypeKind.Time or TypeKind.Timestamp or TypeKind.TimestampTz => 8,
        TypeKind.Uuid or TypeKind.Interval => 16,
        TypeKind.Name => Identifiers.BytesMax + 1,
        _ => -1,
    };

    public static bool IsPassedByValue(SqlType type) => LengthOf(type) is > 0 and <= 8;

    public static char AlignmentOf(SqlType type) => type is { Element: { } element } ? AlignmentOf(element) is 'd' ? 'd' : 'i'
        : type.Kind == TypeKind.Interval ? 'd'
        : LengthOf(type) switch { 2 => 's', 4 or -1 => 'i', 8 => 'd', _ => 'c' };

    public static char StorageOf(SqlType type) => type.Kind == TypeKind.Numeric ? 'm' : LengthOf(type) == -1 && !type.IsVector ? 'x' : 'p';

    public static long CollationOf(SqlType type) => (type.Element ?? type) switch
    {
        { Kind: TypeKind.Name } => CCollationOid,
        { IsString: true } => DefaultCollationOid,
        _ => 0,
    };

    public static char CategoryOf(SqlType type) => type.Category() switch
    {
        TypeCategory.Unknown => 'X',
        TypeCategory.Boolean => 'B',
        TypeCategory.Number => 'N',
        TypeCategory.String => 'S',
        TypeCategory.DateTime => 'D',
        TypeCategory.Timespan => 'T',
        TypeCategory.Array => 'A',
        _ => type.Kind switch { TypeKind.Void => 'P', TypeKind.Letter => 'Z', _ => 'U' },
    };
}
