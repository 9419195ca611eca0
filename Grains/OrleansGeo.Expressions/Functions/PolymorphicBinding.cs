namespace OrleansGeo.Expressions;

/// <summary>The types that one call gives to the two families of polymorphic parameters.</summary>
/// <param name="Element">The type of anyelement, or null if only unknown literals are passed for it.</param>
/// <param name="Compatible">The type of anycompatible.</param>
internal sealed record PolymorphicBinding(SqlType? Element, SqlType Compatible)
{
    /// <summary>Returns null if the arguments do not agree.</summary>
    public static PolymorphicBinding? Find(Routine routine, SqlType[] arguments)
    {
        List<SqlType> elements = [], compatibles = [];
        for (var i = 0; i < arguments.Length; i++)
        {
            var (argument, kind) = (arguments[i], routine.ParameterAt(i).Kind);
            if (argument.Kind == TypeKind.Unknown || kind <= TypeKind.Any)
            {
                continue;
            }

            var takesArray = kind is TypeKind.AnyArray or TypeKind.AnyCompatibleArray;
            if ((argument.Element is null ? takesArray : kind == TypeKind.AnyNonArray)
                || (kind == TypeKind.AnyEnum && argument.Kind != TypeKind.Enum))
            {
                return null;
            }

            (kind >= TypeKind.AnyCompatible ? compatibles : elements).Add(takesArray ? argument.Element! : argument);
        }

        if (elements.TrueForAll(static type => type.Kind == TypeKind.Record) && elements.Exists(type => type != elements[0]))
        {
            elements = [SqlType.Record];
        }

        return elements.TrueForAll(type => type == elements[0]) && TypeCategories.FindCommon(compatibles) is { } common
            && compatibles.TrueForAll(type => Conversions.Exists(type, common, CastContext.Implicit))
            ? new(elements.FirstOrDefault(), common) : null;
    }

    /// <summary>Gives each family the domain that all of its arguments have. The overload was chosen without domains.</summary>
    public PolymorphicBinding WithDomains(Routine routine, IReadOnlyList<SqlType> arguments)
    {
        if (!arguments.Any(static type => type.HasDomain))
        {
            return this;
        }

        return new(
            DomainOf(TypeKind.AnyArray, TypeKind.AnyElement, TypeKind.AnyNonArray) ?? Element,
            DomainOf(TypeKind.AnyCompatibleArray, TypeKind.AnyCompatible) ?? Compatible);

        SqlType? DomainOf(TypeKind array, params TypeKind[] elements) => TypeCategories.FindSharedDomain(arguments.Select((type, i) =>
            routine.ParameterAt(i).Kind is var kind && elements.Contains(kind) ? type
            : (kind == array ? type.Element : null) ?? SqlType.Unknown))?.WithCollation(null);
    }

    public SqlType Replace(SqlType type) => type.Kind switch
    {
        TypeKind.AnyElement or TypeKind.AnyNonArray or TypeKind.AnyEnum => KnownElement(),
        TypeKind.AnyArray => ArrayOf(KnownElement()),
        TypeKind.AnyCompatible => Compatible,
        TypeKind.AnyCompatibleArray => ArrayOf(Compatible),
        TypeKind.Record when type.Shape is { } shape =>
            new RecordShape([.. shape.Fields.Select(field => field with { Type = Replace(field.Type) })]).ToType(),
        _ => type,
    };

    private static SqlType ArrayOf(SqlType element)
    {
        if (element.Element is not null)
        {
            throw new SqlException(SqlStates.UndefinedObject, $"could not find array type for data type {element.Name}");
        }

        return element.ToArray();
    }

    private SqlType KnownElement() => Element
        ?? throw new SqlException(SqlStates.DatatypeMismatch, "could not determine polymorphic type because input has type unknown");
}
