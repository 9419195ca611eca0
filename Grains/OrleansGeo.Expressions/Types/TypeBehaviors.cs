namespace OrleansGeo.Expressions;

/// <summary>The list of all implementations of types.</summary>
internal static class TypeBehaviors
{
    private static readonly TypeBehavior[] s_ofScalars =
        [.. Enum.GetValues<TypeKind>().Where(kind => kind < TypeKind.Array).Select(Create)];

    private static readonly TypeBehavior[] s_ofArrays = [.. s_ofScalars.Select(CreateArray)];

    public static TypeBehavior Of(SqlType type) =>
        type.Element is { } element ? s_ofArrays[(int)element.Kind] : s_ofScalars[(int)type.Kind];

    private static TypeBehavior Create(TypeKind kind) => kind switch
    {
        TypeKind.Unknown or TypeKind.Text or TypeKind.VarChar => new TextBehavior(isPadded: false),
        TypeKind.Char => new TextBehavior(isPadded: true),
        TypeKind.Boolean => new BooleanBehavior(),
        TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt => new IntegerBehavior(new(kind)),
        TypeKind.Real or TypeKind.Double => new FloatBehavior(new(kind)),
        TypeKind.Numeric => new NumericBehavior(),
        TypeKind.Bytea => new ByteaBehavior(),
        TypeKind.Uuid => new UuidBehavior(),
        TypeKind.RegType => new RegTypeBehavior(),

        // Types of time and JSON.
        TypeKind.Date => new DateBehavior(),
        TypeKind.Time => new TimeBehavior(),
        TypeKind.Timestamp => new TimestampBehavior(hasZone: false),
        TypeKind.TimestampTz => new TimestampBehavior(hasZone: true),
        TypeKind.Interval => new IntervalBehavior(),
        TypeKind.Jsonb => new JsonbBehavior(),

        _ => null!,
    };

    private static TypeBehavior CreateArray(TypeBehavior element) => new ArrayBehavior(element);
}
