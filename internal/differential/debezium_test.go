package differential

func debeziumGenerators() []generator { return nil }

func debeziumDifferences() []difference { return nil }
