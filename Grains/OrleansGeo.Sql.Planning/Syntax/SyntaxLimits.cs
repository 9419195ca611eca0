namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The limits of a text. They bound the stack and the time of parsing and binding.</summary>
internal static class SyntaxLimits
{
    /// <summary>The height of a syntax tree. Each link of a chain of operators or joins counts, except AND, OR and UNION.</summary>
    public const int NestingMax = 200;

    public const int TokensMax = 250_000;

    /// <summary>A shorter text never reaches <see cref="Interrupts.Check"/>, so static initializers may parse one.</summary>
    public const int TokensPerCheck = 256;

    /// <summary>Longer names are cut, as in PostgreSQL.</summary>
    public const int NameBytesMax = Identifiers.BytesMax;

    public const int ParametersMax = 65_535;
}
