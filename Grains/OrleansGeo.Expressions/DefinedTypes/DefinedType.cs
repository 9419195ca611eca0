namespace OrleansGeo.Expressions;

/// <summary>An enum or a domain, as it was defined at one moment. Any thread may use it. See docs/adr/0078.</summary>
internal abstract class DefinedType(TypeIdentity identity)
{
    public TypeIdentity Identity => identity;

    /// <summary>The type of its values.</summary>
    public abstract SqlType Type { get; }

    /// <summary>The whole definition, as a column stores it. It begins with the built-in type that has the same stored values.</summary>
    public abstract string Declaration { get; }

    /// <summary>Returns the same definition under another name or oid.</summary>
    public abstract DefinedType With(TypeIdentity other);

    public sealed override bool Equals(object? obj) => obj is DefinedType other && Declaration == other.Declaration;

    public sealed override int GetHashCode() => identity.Oid;
}
