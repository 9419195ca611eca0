namespace OrleansGeo.Primitives;

/// <summary>The kind of a placeholder in a view's stored query. The numbers are stored, so they must not change.</summary>
public enum ViewGap : byte
{
    /// <summary>The name of a table, view, sequence, function or type.</summary>
    Name = 1,

    /// <summary>The name of a relation inside the quotes of a literal, as in <c>nextval('s')</c> and <c>'orders'::regclass</c>.</summary>
    Regclass,

    /// <summary>The name of one column, as the field of a row.</summary>
    Field,

    /// <summary>An alias for each column of a table, after a function in FROM that returns its rows.</summary>
    Fields,
}
