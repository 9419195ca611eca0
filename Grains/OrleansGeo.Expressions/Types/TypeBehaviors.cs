namespace OrleansGeo.Expressions;

/// <summary>Finds the implementation of a type.</summary>
internal static class TypeBehaviors
{
    private static readonly TypeBehavior[] s_ofScalars = [.. ScalarTypes.All.Select(static type => type.Create(new(type.Kind)))];

    private static readonly TypeBehavior[] s_ofArrays =
        [.. s_ofScalars.Select((element, kind) => new ArrayBehavior(new SqlType((TypeKind)kind).ToArray(), element))];

    public static TypeBehavior Of(SqlType type) => type.Collation?.Order is { } order ? order.BehaviorOf(type)
        : type.Kind == TypeKind.Enum ? type.Enum!.Behavior
        : type.Element is not { } element ? s_ofScalars[(int)type.Kind]
        : element.Enum is { } labels ? labels.ArrayBehavior
        : type.IsVector ? new VectorBehavior(type, Of(element))
        : s_ofArrays[(int)element.Kind];

    /// <summary>Returns the behaviour of a built-in scalar type without a collation.</summary>
    public static TypeBehavior Of(TypeKind kind) => s_ofScalars[(int)kind];
}
