namespace OrleansGeo.Expressions;

/// <summary>Where a cast may be applied. Each context allows the casts of those before it.</summary>
internal enum CastContext
{
    Implicit,
    Assignment,
    Explicit,
}

/// <summary>Converts a value that is not null.</summary>
internal delegate SqlValue Conversion(SqlValue value, EvaluationContext context);

/// <summary>Finds the way from one type to another: a declared cast, the text form, or a cast of each element.</summary>
internal static class Conversions
{
    public static bool Exists(SqlType from, SqlType to, CastContext context) =>
        from.Kind == TypeKind.Unknown || (from.Element is { } source && to.Element is { } target ? Exists(source, target, context)
            : from.Enum is { } labels && to.Enum is { } others ? labels.Identity.Oid == others.Identity.Oid
            : from.Kind == to.Kind || (FunctionCatalog.BuiltIn.FindCast(from.Kind, to.Kind) is { } cast ? cast.Context <= context
                : to.IsString ? context >= CastContext.Assignment : from.IsString && context == CastContext.Explicit));

    /// <summary>Returns a conversion that exists, or null if it would change no value.</summary>
    public static Conversion? Create(SqlType from, SqlType to, bool truncates)
    {
        var convert = CreateWithoutModifiers(from, to);
        return !to.HasModifiers || from == to ? convert
            : (value, context) => (convert?.Invoke(value, context) ?? value) is { IsNull: false } converted
                ? to.Fit(converted, truncates) : default;
    }

    private static Conversion? CreateWithoutModifiers(SqlType from, SqlType to)
    {
        if (from.Element is { } source && to.Element is { } target)
        {
            return CreateWithoutModifiers(source, target) is { } convert ? (value, context) => ConvertAll(value, convert, context) : null;
        }

        if (from.Kind == to.Kind && Equals(from.Enum, to.Enum))
        {
            return null;
        }

        if (FunctionCatalog.BuiltIn.FindCast(from.Kind, to.Kind) is { } cast)
        {
            return cast.Convert;
        }

        var (output, input) = (from.Behavior, to.Behavior);
        return (value, context) => input.Parse(output.Format(value, context), context);
    }

    private static SqlValue ConvertAll(SqlValue array, Conversion convert, EvaluationContext context)
    {
        var elements = (SqlValue[])array.AsArray.Clone();
        foreach (ref var element in elements.AsSpan())
        {
            var converted = element.IsNull ? element : convert(element, context);
            context.Spend(element.WorkBytes + converted.WorkBytes);
            element = converted;
        }

        return SqlValue.Array(elements, array.LowerBound);
    }
}
